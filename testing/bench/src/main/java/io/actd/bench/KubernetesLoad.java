package io.actd.bench;

import com.google.common.util.concurrent.RateLimiter;
import com.google.protobuf.ByteString;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.Compare;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchRequest;
import io.actd.testkit.Polling;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;

/**
 * The requests of a Kubernetes API server at a fixed rate, on one connection to one member. It checks the responses: a
 * pod must have the revision of its last acknowledged update, a list must be complete, and the watch must miss no
 * revision.
 *
 * <p>For each update it sends one Get. For 20 updates it creates an event with a lease, and for 100 it reads a page of
 * a list.
 */
final class KubernetesLoad implements AutoCloseable {
    private static final int WRITERS = 16;
    private static final int LEASE_SECONDS = 30;
    private static final Duration REQUEST_TIMEOUT = Duration.ofMinutes(1);
    private static final ByteString ALL_KEYS = ByteString.copyFrom(new byte[1]);

    private final int port;
    private final Pods pods;
    private final Latencies latencies;
    private final Consumer<String> onViolation;
    private final List<Thread> threads = new ArrayList<>();
    private final ManagedChannel channel;

    private volatile boolean stopped;

    /** The newest revision that the watch has delivered. */
    private volatile long watchedRevision;

    private interface Task {
        void run() throws InterruptedException, StatusException;
    }

    /** @param onViolation receives each wrong response and each failed request, on any thread */
    KubernetesLoad(int port, Pods pods, Latencies latencies, Consumer<String> onViolation) {
        this.port = port;
        this.pods = pods;
        this.latencies = latencies;
        this.onViolation = onViolation;
        this.channel = ServerUnderTest.channel(port);
    }

    void start(int updatesPerSecond, Duration compactionInterval) {
        watchedRevision = ServerUnderTest.revision(port);
        repeat("watch", RateLimiter.create(2), this::watch);
        var updates = RateLimiter.create(updatesPerSecond);
        for (int i = 0; i < WRITERS; i++) {
            int writer = i;
            repeat("get or update", updates, () -> {
                get(anyPod(writer));
                update(anyPod(writer));
            });
        }
        repeat("event", RateLimiter.create(updatesPerSecond / 20.0), this::createEvent);
        var pages = RateLimiter.create(updatesPerSecond / 100.0);
        repeat("list", pages, () -> list(pages));
        threads.add(Thread.ofPlatform().daemon().start(() -> compactEvery(compactionInterval)));
    }

    /** Waits until the watch has delivered everything that was written so far. */
    void awaitWatch() {
        long revision = ServerUnderTest.revision(port);
        Polling.await("the watch reaches revision " + revision, REQUEST_TIMEOUT, () -> Optional.of(watchedRevision)
                .filter(watched -> watched >= revision));
    }

    private void repeat(String name, RateLimiter rate, Task task) {
        threads.add(Thread.ofPlatform().daemon().start(() -> {
            while (!stopped) {
                rate.acquire();
                attempt(name, task);
            }
        }));
    }

    private void attempt(String name, Task task) {
        try {
            task.run();
        } catch (InterruptedException | StatusException | RuntimeException e) {
            if (stopped) return;
            boolean isStatus = e instanceof StatusException || e instanceof StatusRuntimeException;
            onViolation.accept(name + " failed: " + (isStatus ? e.getMessage() : e));
        }
    }

    /** Each pod belongs to one writer, so that its revision is known. */
    private int anyPod(int writer) {
        return writer
                + WRITERS * ThreadLocalRandom.current().nextInt(pods.size().keys() / WRITERS);
    }

    private void get(int pod) {
        var request = RangeRequest.newBuilder().setKey(pods.key(pod)).build();
        checkRevision(pod, call("get", KVGrpc.getRangeMethod(), request));
    }

    private void update(int pod) {
        var key = pods.key(pod);
        long revision = Math.abs(pods.revision(pod));
        var txn = TxnRequest.newBuilder();
        txn.addCompareBuilder().setKey(key).setTarget(Compare.CompareTarget.MOD).setModRevision(revision);
        txn.addSuccessBuilder().setRequestPut(pods.put(key));
        txn.addFailureBuilder().getRequestRangeBuilder().setKey(key);
        try {
            var response = call("update", KVGrpc.getTxnMethod(), txn.build());
            if (response.getSucceeded()) {
                pods.setRevision(pod, response.getHeader().getRevision());
            } else {
                checkRevision(pod, response.getResponses(0).getResponseRange());
            }
        } catch (StatusRuntimeException e) {
            pods.setRevision(pod, -revision); // The sign says that this update may still take effect.
            throw e;
        }
    }

    private void checkRevision(int pod, RangeResponse response) {
        long expected = pods.revision(pod);
        long actual = response.getKvsCount() == 0 ? 0 : response.getKvs(0).getModRevision();
        if (actual == Math.abs(expected)) return;
        if (expected > 0 || actual < -expected) {
            onViolation.accept(
                    pods.key(pod).toStringUtf8() + " has revision " + actual + " instead of " + Math.abs(expected));
        }
        pods.setRevision(pod, actual);
    }

    private void createEvent() {
        var grant = LeaseGrantRequest.newBuilder().setTTL(LEASE_SECONDS).build();
        long lease = call("event", LeaseGrpc.getLeaseGrantMethod(), grant).getID();
        var put = pods.put(ByteString.copyFromUtf8("/registry/events/" + Long.toHexString(lease)));
        call("event", KVGrpc.getPutMethod(), put.setLease(lease).build());
    }

    /** Reads one namespace in pages, all at the revision of the first. */
    private void list(RateLimiter pages) {
        int namespace = ThreadLocalRandom.current().nextInt(pods.size().keys() / pods.perNamespace());
        int end = (namespace + 1) * pods.perNamespace();
        long revision = 0;
        for (int first = end - pods.perNamespace(); first < end; first += Pods.PAGE_KEYS) {
            if (revision != 0) pages.acquire();
            var request = pods.range(first, end).setLimit(Pods.PAGE_KEYS).setRevision(revision);
            var page = call("page", KVGrpc.getRangeMethod(), request.build());
            if (revision == 0) revision = page.getHeader().getRevision();
            long complete = page.getKvsList().stream()
                    .filter(pod -> pod.getValue().size() == pods.size().valueBytes())
                    .count();
            if (complete != Math.min(Pods.PAGE_KEYS, end - first)) {
                onViolation.accept("the page at " + request.getKey().toStringUtf8() + " has " + complete + " pods");
            }
        }
    }

    /** Watches all keys, so that every revision must have an event. */
    private void watch() throws InterruptedException, StatusException {
        var stream = ClientCalls.blockingBidiStreamingCall(channel, WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
        var create = WatchCreateRequest.newBuilder()
                .setKey(ALL_KEYS)
                .setRangeEnd(ALL_KEYS)
                .setPrevKv(true)
                .setStartRevision(watchedRevision + 1);
        stream.write(WatchRequest.newBuilder().setCreateRequest(create).build());
        for (var response = stream.read(); response != null && !response.getCanceled(); response = stream.read()) {
            long previous = -1;
            for (var event : response.getEventsList()) {
                long revision = event.getKv().getModRevision();
                if (revision != previous && revision != watchedRevision + 1) {
                    onViolation.accept("the watch delivered revision " + revision + " after " + watchedRevision);
                }
                previous = revision;
                watchedRevision = revision;
            }
        }
        stream.cancel("the watch has ended", null);
        throw Status.ABORTED.withDescription("the member has ended the watch").asException();
    }

    /** Like the API server, it compacts up to the revision that it saw one interval earlier. */
    private void compactEvery(Duration interval) {
        long compacted = 0;
        long revision = watchedRevision;
        long lastNanos = System.nanoTime();
        try {
            while (!stopped) {
                Thread.sleep(interval.minusNanos(System.nanoTime() - lastNanos));
                lastNanos = System.nanoTime();
                long next = watchedRevision;
                if (revision > compacted) compact(revision);
                compacted = revision;
                revision = next;
            }
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Unlike the API server, it waits until the revisions are removed, so that the latency says how long that takes.
     */
    private void compact(long revision) {
        var request = CompactionRequest.newBuilder()
                .setRevision(revision)
                .setPhysical(true)
                .build();
        var method = KVGrpc.getCompactMethod();
        attempt("compaction", () -> latencies.time("compaction", () -> ServerUnderTest.call(channel, method, request)));
    }

    private <Q, R> R call(String kind, MethodDescriptor<Q, R> method, Q request) {
        var options = CallOptions.DEFAULT.withDeadlineAfter(REQUEST_TIMEOUT);
        return latencies.time(kind, () -> ClientCalls.blockingUnaryCall(channel, method, options, request));
    }

    @Override
    public void close() {
        stopped = true;
        threads.forEach(Thread::interrupt);
        channel.shutdownNow();
    }
}
