package io.actd.multijvm.cluster;

import io.actd.multijvm.client.EtcdClient;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ObjIntConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Keeps operations in flight, each on a virtual thread, until it is stopped. The operations may fail. */
public final class Flood implements AutoCloseable {
    private final List<EtcdClient> connections;
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final AtomicLong succeeded = new AtomicLong();
    private final AtomicLong completed = new AtomicLong();
    private volatile @Nullable RuntimeException lastFailure;

    /**
     * Starts the flood.
     *
     * @param connections the connections that the threads share; the flood closes them
     * @param operation gets a connection, and the number of its thread
     */
    public Flood(List<EtcdClient> connections, int inFlight, ObjIntConsumer<EtcdClient> operation) {
        this.connections = connections;
        IntStream.range(0, inFlight).forEach(thread -> threads.execute(() -> repeat(operation, thread)));
    }

    private void repeat(ObjIntConsumer<EtcdClient> operation, int thread) {
        while (!threads.isShutdown()) {
            try {
                operation.accept(connections.get(thread % connections.size()), thread);
                succeeded.incrementAndGet();
            } catch (RuntimeException e) {
                lastFailure = e;
            }
            completed.incrementAndGet();
        }
    }

    /** The number of operations that have returned without an exception. */
    public long succeeded() {
        return succeeded.get();
    }

    /** The number of operations that have succeeded or failed. */
    public long completed() {
        return completed.get();
    }

    /** Starts no further operation. */
    void stop() {
        threads.shutdown();
    }

    /** Starts no further operation, and waits for those in flight. */
    public void finish() {
        threads.close();
        close();
    }

    @Override
    public String toString() {
        return succeeded + " of " + completed + " operations succeeded, last failure: " + lastFailure;
    }

    /** Cancels the operations in flight. */
    @Override
    public void close() {
        threads.shutdown();
        connections.forEach(EtcdClient::close);
        threads.close();
    }
}
