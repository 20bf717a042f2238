package io.actd.multijvm.load;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.EtcdClient;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.mvcc.KeyValue;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Clients that write new keys only. Each begins with its own member and goes to the next when a call fails. No client writes a
 * key twice, so the key of each acknowledged write must exist with version 1.
 */
public final class Writers implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final List<? extends ServerEndpoint> servers;
    private final List<Thread> threads = new ArrayList<>();
    private final Set<String> acknowledged = ConcurrentHashMap.newKeySet();
    private final AtomicInteger failed = new AtomicInteger();
    private final AtomicLong longestNanos = new AtomicLong();
    private volatile boolean stopped;

    /** Starts this many writers. */
    public Writers(int count, List<? extends ServerEndpoint> servers) {
        this.servers = List.copyOf(servers);
        for (int i = 0; i < count; i++) {
            int number = i;
            threads.add(Thread.ofVirtual().start(() -> write(number)));
        }
    }

    private void write(int number) {
        EtcdClient connection = servers.get(number % servers.size()).connect();
        int moves = number;
        long last = System.nanoTime();
        for (int i = 0; !stopped; i++) {
            String key = "writer " + number + "/" + i;
            try {
                connection.put(key, "once");
                acknowledged.add(key);
                long now = System.nanoTime();
                longestNanos.accumulateAndGet(now - last, Math::max);
                last = now;
            } catch (StatusRuntimeException e) {
                failed.incrementAndGet();
                connection.close();
                connection = servers.get(++moves % servers.size()).connect();
            }
        }
        connection.close();
    }

    /** Waits for this many further writes. */
    public void awaitMore(int writes) {
        int enough = acknowledged.size() + writes;
        Await.until("writers make progress", TIMEOUT, () -> acknowledged.size() >= enough);
    }

    /** The longest time that any writer waited for a successful write since the previous call. */
    public Duration longestWait() {
        return Duration.ofNanos(longestNanos.getAndSet(0));
    }

    /** The number of calls that were rejected or timed out. */
    public int failed() {
        return failed.get();
    }

    /** Stops the writers, and checks that every acknowledged key is in the store and no key was written twice. */
    public void finish(EtcdClient client) {
        close();
        List<String> wrong = new ArrayList<>();
        for (int i = 0; i < threads.size(); i++) {
            RangeRequest ofOne = RangeRequest.newBuilder()
                    .setKey(EtcdClient.bytes("writer " + i + "/"))
                    .setRangeEnd(EtcdClient.bytes("writer " + i + "0"))
                    .build();
            for (KeyValue keyValue : client.call(KVGrpc.getRangeMethod(), ofOne).getKvsList()) {
                acknowledged.remove(keyValue.getKey().toStringUtf8());
                if (keyValue.getVersion() != 1) {
                    wrong.add(keyValue.getKey().toStringUtf8() + " written " + keyValue.getVersion() + " times");
                }
            }
        }
        wrong.addAll(acknowledged);
        if (!wrong.isEmpty()) {
            throw new AssertionError("missing, or written twice: " + wrong);
        }
    }

    @Override
    public void close() {
        stopped = true;
        try {
            for (Thread thread : threads) {
                thread.join();
            }
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }
}
