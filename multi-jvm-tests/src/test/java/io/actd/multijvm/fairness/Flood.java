package io.actd.multijvm.fairness;

import io.actd.multijvm.client.EtcdClient;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ObjIntConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Keeps operations in flight, each on a virtual thread, until it is closed. They may be rejected. */
final class Flood implements AutoCloseable {
    private final List<EtcdClient> connections;
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final AtomicLong succeeded = new AtomicLong();
    private volatile @Nullable RuntimeException lastFailure;

    /** Opens a connection for each element. */
    Flood(List<String> endpoints) {
        connections = endpoints.stream()
                .map(endpoint -> EtcdClient.connect(endpoint, FairnessIT.TIMEOUT))
                .toList();
    }

    /** @param operation gets a connection, and the number of its thread */
    void start(int inFlight, ObjIntConsumer<EtcdClient> operation) {
        IntStream.range(0, inFlight)
                .forEach(thread -> threads.execute(() -> {
                    while (!threads.isShutdown()) {
                        try {
                            operation.accept(connections.get(thread % connections.size()), thread);
                            succeeded.incrementAndGet();
                        } catch (RuntimeException e) {
                            lastFailure = e;
                        }
                    }
                }));
    }

    long succeeded() {
        return succeeded.get();
    }

    @Override
    public String toString() {
        return succeeded + " operations of the aggressor, last failure: " + lastFailure;
    }

    @Override
    public void close() {
        threads.shutdown();
        connections.forEach(EtcdClient::close);
        threads.close();
    }
}
