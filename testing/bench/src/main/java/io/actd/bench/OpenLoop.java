package io.actd.bench;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/** Sends requests at fixed intervals around a fault, whether or not the earlier ones have returned. */
final class OpenLoop {
    /** For how long requests are sent before the fault. */
    static final int SECONDS_BEFORE = 2;

    interface Request {
        void send() throws Exception;
    }

    private final long faultNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS_BEFORE);
    private final Queue<Calls.Call> calls = new ConcurrentLinkedQueue<>();
    private final List<Thread> senders = new ArrayList<>();
    private final int secondsAfter;

    OpenLoop(int secondsAfter) {
        this.secondsAfter = secondsAfter;
    }

    /** Begins to repeat a request. */
    void repeat(int member, Calls.Type type, Duration interval, Request request) {
        senders.add(Thread.ofVirtual().start(() -> {
            try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
                for (long due = System.nanoTime(); now() < secondsAfter; due += interval.toNanos()) {
                    threads.execute(() -> send(member, type, request));
                    Thread.sleep(interval.plusNanos(due - System.nanoTime()));
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }));
    }

    private void send(int member, Calls.Type type, Request request) {
        double sent = now();
        boolean failed = fails(request);
        calls.add(new Calls.Call(member, type, sent, now(), failed));
    }

    static boolean fails(Request request) {
        try {
            request.send();
            return false;
        } catch (Exception e) {
            return true;
        }
    }

    private double now() {
        return (System.nanoTime() - faultNanos) / 1e9;
    }

    /** Returns when the fault is due. */
    void awaitFault() throws InterruptedException {
        Thread.sleep(Duration.ofNanos(faultNanos - System.nanoTime()));
    }

    /** Waits until the last request has returned. */
    Calls finish() throws InterruptedException {
        for (var sender : senders) sender.join();
        return new Calls(List.copyOf(calls));
    }
}
