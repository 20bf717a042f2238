package io.actd.multijvm.load;

import com.google.common.util.concurrent.FutureCallback;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.MoreExecutors;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.multijvm.client.EtcdClient;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.TxnRequest;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;

/** Sends many concurrent requests over one connection to each server. */
public final class ConcurrentLoad {
    /** Receives the result of each request, on the connection's thread. */
    interface Listener {
        void onResponse(String server, Message request, long begin, Message response);

        void onFailure(String server, Message request, long begin, Status status);
    }

    private static final long PERIOD_NANOS = 1_000_000;

    private final int inFlight; // the maximum at each server; ignored at a fixed rate
    private final IntFunction<Message> requests;
    private final Listener listener;

    /** @param requests makes the request for each number; called by one thread for each server */
    ConcurrentLoad(int inFlight, IntFunction<Message> requests, Listener listener) {
        this.inFlight = inFlight;
        this.requests = requests;
        this.listener = listener;
    }

    /** Puts this many distinct keys at one server, and returns when all are acknowledged. */
    public static void fill(ServerEndpoint server, int keyCount, int valueBytes) {
        Queue<Status> failures = new ConcurrentLinkedQueue<>();
        Listener counting = new Listener() {
            @Override
            public void onResponse(String at, Message request, long begin, Message response) {}

            @Override
            public void onFailure(String at, Message request, long begin, Status status) {
                failures.add(status);
            }
        };
        new ConcurrentLoad(200, puts("fill", keyCount, valueBytes), counting).run(List.of(server), keyCount);
        if (!failures.isEmpty()) {
            throw new IllegalStateException(
                    failures.size() + " of " + keyCount + " puts failed, the first with " + failures.peek());
        }
    }

    /** Puts on this many keys in turn. No two puts have the same value. */
    static IntFunction<Message> puts(String name, int keys, int valueBytes) {
        ByteString filling = ByteString.copyFrom(new byte[valueBytes]);
        return number -> PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(name + "/" + number % keys))
                .setValue(ByteString.copyFromUtf8(name + "." + number + " ").concat(filling))
                .build();
    }

    /** Sends this many requests, spread evenly over the servers, and returns when all have completed. */
    void run(List<? extends ServerEndpoint> servers, int count) {
        onThreads(servers, first -> run(servers.get(first), first, servers.size(), number -> number < count));
    }

    private static void onThreads(List<? extends ServerEndpoint> servers, IntConsumer work) {
        List<Thread> threads = new ArrayList<>();
        for (int i = 0; i < servers.size(); i++) {
            int number = i;
            threads.add(Thread.ofPlatform().daemon().name("flood " + i).start(() -> work.accept(number)));
        }
        try {
            for (Thread thread : threads) {
                thread.join();
            }
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Sends to one server until stopped, and returns when all requests have completed. */
    void run(ServerEndpoint server, BooleanSupplier stopped) {
        run(server, 0, 1, number -> !stopped.getAsBoolean());
    }

    /**
     * Sends requests at this rate until stopped, spread evenly over the servers. Does not wait for earlier requests,
     * but sends fewer if this host is too slow. Returns the number sent, when all have completed.
     */
    int sendAtRate(List<? extends ServerEndpoint> servers, int perSecond, BooleanSupplier stopped) {
        AtomicInteger sent = new AtomicInteger();
        onThreads(servers, first -> sendAtRate(servers.get(first), (double) perSecond / servers.size(), stopped, sent));
        return sent.get();
    }

    private void sendAtRate(ServerEndpoint server, double perSecond, BooleanSupplier over, AtomicInteger numbers) {
        Semaphore stopped = new Semaphore(0);
        int sent = 0;
        try (EtcdClient connection = server.connect()) {
            long startNanos = System.nanoTime();
            while (!over.getAsBoolean()) {
                for (double due = perSecond * (System.nanoTime() - startNanos) / 1e9; sent < due; sent++) {
                    send(connection, server.identity(), requests.apply(numbers.getAndIncrement()), stopped);
                }
                LockSupport.parkNanos(PERIOD_NANOS);
            }
            stopped.acquire(sent);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private void run(ServerEndpoint server, int first, int step, IntPredicate more) {
        Semaphore permits = new Semaphore(inFlight);
        try (EtcdClient connection = server.connect()) {
            for (int i = first; more.test(i); i += step) {
                permits.acquire();
                send(connection, server.identity(), requests.apply(i), permits);
            }
            permits.acquire(inFlight);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private void send(EtcdClient connection, String server, Message request, Semaphore permits) {
        long begin = System.nanoTime();
        FutureCallback<Message> callback = new FutureCallback<>() {
            @Override
            public void onSuccess(Message response) {
                listener.onResponse(server, request, begin, response);
                permits.release();
            }

            @Override
            public void onFailure(Throwable failure) {
                listener.onFailure(server, request, begin, Status.fromThrowable(failure));
                permits.release();
            }
        };
        var response =
                switch (request) {
                    case PutRequest put -> connection.sendWhenReady(KVGrpc.getPutMethod(), put);
                    case RangeRequest range -> connection.sendWhenReady(KVGrpc.getRangeMethod(), range);
                    case DeleteRangeRequest delete -> connection.sendWhenReady(KVGrpc.getDeleteRangeMethod(), delete);
                    case TxnRequest txn -> connection.sendWhenReady(KVGrpc.getTxnMethod(), txn);
                    default ->
                        throw new IllegalArgumentException(
                                request.getDescriptorForType().getName());
                };
        Futures.addCallback(response, callback, MoreExecutors.directExecutor());
    }
}
