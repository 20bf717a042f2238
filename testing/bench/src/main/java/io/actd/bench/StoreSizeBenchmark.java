package io.actd.bench;

import static com.google.common.base.Preconditions.checkState;

import io.actd.bench.StoreSizeResults.Figure;
import io.actd.protocol.api.DefragmentRequest;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.HashKVRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.RangeRequest;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.OptionalDouble;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;

/**
 * Fills one member, and measures the memory, the disk space and the operations that depend on the size of its store.
 */
final class StoreSizeBenchmark {
    private static final double MIB = 1 << 20;
    private static final int KEYS_WITHOUT_VALUES = 100_000;
    private static final int PAGES = 100;
    private static final long PUT_INTERVAL_NANOS = 10_000_000;

    /** Yields the length of a response without decoding it, because the client shares its cores with the server. */
    private static final MethodDescriptor.Marshaller<Integer> LENGTH = new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(Integer length) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Integer parse(InputStream response) {
            try {
                return response.available();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    };

    private interface Step {
        void run() throws Exception;
    }

    private final ServerUnderTest server;
    private final String launcher;
    private final int port;
    private final Pods pods;
    private final StoreSize size;
    private final Pattern only;
    private final StoreSizeResults results;

    /**
     * @param server one member with an empty store
     * @param only selects the steps after the fill, by the titles of their figures
     */
    StoreSizeBenchmark(
            ServerUnderTest server, String launcher, StoreSize size, Pattern only, StoreSizeResults results) {
        this.server = server;
        this.launcher = launcher;
        this.port = server.leaderPort();
        this.pods = new Pods(size);
        this.size = size;
        this.only = only;
        this.results = results;
    }

    void run() throws Exception {
        add(Figure.FILL, seconds(() -> write(1)));
        add(Figure.WRITTEN, (double) server.usage().writtenBytes() / size.dataBytes());
        write(2);
        if (isSelected(Figure.LARGE_COMPACTION)) compactHalf();
        // Without the large compaction, this one would have to do its work.
        if (isSelected(Figure.SMALL_COMPACTION) && isSelected(Figure.LARGE_COMPACTION)) {
            write(size.keys() / 1000);
            measure(Figure.SMALL_COMPACTION, () -> Workloads.compact(server));
        }
        measureLists();
        measure(
                Figure.HASH,
                () -> ServerUnderTest.call(
                        port, MaintenanceGrpc.getHashKVMethod(), HashKVRequest.getDefaultInstance()));
        if (isSelected(Figure.DEFRAGMENT)) {
            var request = DefragmentRequest.getDefaultInstance();
            measure(
                    Figure.DEFRAGMENT,
                    () -> ServerUnderTest.call(port, MaintenanceGrpc.getDefragmentMethod(), request));
            add(Figure.DEFRAGMENTED_DISK, server.diskBytes() / MIB);
        }
        if (isSelected(Figure.START)) {
            server.crash(0);
            server.evictFromPageCache();
            add(Figure.START, seconds(() -> server.relaunch(0)));
        }
        measure(Figure.LEARNER, this::addLearner);
        for (int learner : server.ports(ServerUnderTest.Members.REPLICAS)) server.remove(learner);
        measure(Figure.DELETE, this::deleteAll);
    }

    /** Waits until the learner has applied all that the leader had at its start. */
    private void addLearner() {
        int learner = server.addLearner(List.of(launcher));
        long index = ServerUnderTest.status(port).getRaftAppliedIndex();
        server.awaitStatus(learner, status -> status.getRaftAppliedIndex() >= index);
    }

    private void write(int nth) throws Exception {
        pods.write(port, nth, failure -> System.err.println(server.name + ": retrying after " + failure.getMessage()));
    }

    private void compactHalf() throws Exception {
        var before = stateBytes();
        measure(Figure.LARGE_COMPACTION, () -> Workloads.compact(server));
        var usage = server.usage();
        add(Figure.RESIDENT, (double) usage.residentMib());
        add(Figure.ANONYMOUS, (double) usage.anonymousMib());
        add(Figure.DISK, server.diskBytes() / MIB);
        if (before.isEmpty()) return;
        double after = stateBytes().orElseThrow();
        add(Figure.HEAP_PER_KEY, after / size.keys());
        add(Figure.HEAP_PER_REVISION, (before.orElseThrow() - after) / (size.keys() / 2.0));
    }

    /** The heap for keys, revisions and leases. etcd has no such metric. */
    private OptionalDouble stateBytes() throws IOException {
        return server.metric(port, "actd_memory_held_bytes{holder=\"state\"}").findFirst();
    }

    private void measureLists() throws Exception {
        var channel = ServerUnderTest.channel(port);
        try {
            int keys = Math.min(KEYS_WITHOUT_VALUES, size.keys());
            var keysOnly = pods.range(0, keys).setKeysOnly(true);
            measure(
                    Figure.KEYS_ONLY,
                    () -> read(
                            channel,
                            KVGrpc.getRangeMethod(),
                            keysOnly,
                            (long) keys * pods.key(0).size()));
            measure(Figure.PAGES, () -> {
                for (int page = 0; page < PAGES; page++) {
                    int first = page % (size.keys() / Pods.PAGE_KEYS) * Pods.PAGE_KEYS;
                    var request = pods.range(first, size.keys()).setLimit(Pods.PAGE_KEYS);
                    read(channel, KVGrpc.getRangeMethod(), request, (long) Pods.PAGE_KEYS * size.valueBytes());
                }
            });
            measure(
                    Figure.RANGE_STREAM,
                    () -> read(channel, KVGrpc.getRangeStreamMethod(), pods.range(0, size.keys()), size.dataBytes()));
        } finally {
            channel.shutdownNow();
        }
    }

    /** Receives all responses, and checks that they are long enough to hold what was asked for. */
    private static void read(
            ManagedChannel channel,
            MethodDescriptor<RangeRequest, ?> method,
            RangeRequest.Builder request,
            long minBytes) {
        var undecoded = method.toBuilder(method.getRequestMarshaller(), LENGTH).build();
        var options = CallOptions.DEFAULT.withDeadlineAfter(ServerUnderTest.TIMEOUT);
        var lengths = ClientCalls.blockingServerStreamingCall(channel, undecoded, options, request.build());
        long bytes = 0;
        while (lengths.hasNext()) bytes += lengths.next();
        checkState(bytes >= minBytes, "received %s bytes instead of at least %s", bytes, minBytes);
    }

    private void deleteAll() {
        var all = pods.range(0, size.keys());
        var request = DeleteRangeRequest.newBuilder().setKey(all.getKey()).setRangeEnd(all.getRangeEnd());
        try {
            long deleted = ServerUnderTest.call(port, KVGrpc.getDeleteRangeMethod(), request.build())
                    .getDeleted();
            checkState(deleted == size.keys(), "deleted %s keys instead of %s", deleted, size.keys());
        } catch (StatusRuntimeException e) {
            if (!isTimeout(e)) throw e;
            var channel = ServerUnderTest.channel(port);
            put(channel); // The server continues to delete, and applies this afterwards.
            channel.shutdownNow();
        }
    }

    /** Times a step, while another client puts a key every 10 ms. */
    private void measure(Figure figure, Step step) throws Exception {
        if (!isSelected(figure)) return;
        var channel = ServerUnderTest.channel(port);
        var done = new AtomicBoolean();
        try {
            put(channel); // connects
            var slowestNanos = CompletableFuture.supplyAsync(
                    () -> slowestPutNanos(channel, done),
                    task -> Thread.ofPlatform().daemon().start(task));
            double seconds = seconds(step);
            done.set(true);
            add(figure, seconds);
            results.addSlowestPut(server.name, size, figure, slowestNanos.get() / 1e6);
        } finally {
            channel.shutdownNow();
        }
    }

    private static long slowestPutNanos(ManagedChannel channel, AtomicBoolean done) {
        long slowest = 0;
        do {
            long start = System.nanoTime();
            put(channel);
            slowest = Math.max(slowest, System.nanoTime() - start);
            LockSupport.parkNanos(PUT_INTERVAL_NANOS);
        } while (!done.get());
        return slowest;
    }

    /** Retries after the server's own timeout, which would otherwise hide how long writes are held. */
    private static void put(ManagedChannel channel) {
        while (true) {
            try {
                ServerUnderTest.call(channel, KVGrpc.getPutMethod(), Workloads.HOT_PUT);
                return;
            } catch (StatusRuntimeException e) {
                if (!isTimeout(e)) throw e;
            }
        }
    }

    private static boolean isTimeout(StatusRuntimeException e) {
        Status status = e.getStatus();
        return String.valueOf(status.getDescription()).matches("etcdserver: (request timed out|too many requests).*");
    }

    private static double seconds(Step step) throws Exception {
        long start = System.nanoTime();
        step.run();
        return (System.nanoTime() - start) / 1e9;
    }

    private boolean isSelected(Figure figure) {
        return only.matcher(figure.title).find();
    }

    private void add(Figure figure, double value) throws IOException {
        results.add(server.name, size, figure, value);
    }
}
