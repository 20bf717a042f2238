package io.actd.client;

import io.actd.protocol.RequestId;
import io.actd.protocol.option.Options;
import io.grpc.MethodDescriptor;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Creates the request IDs of one client, if the cluster supports them. Such a cluster also supports a TTL and a
 * sequential key in a put. Thread-safe.
 *
 * <p>The first write waits for a Status call that finds this out. Asking after a lost response would be too late: a
 * member may have ignored the ID and then have been upgraded. Later calls refresh the answer in the background.
 */
final class RequestIds {
    private static final long MIN_REFRESH_NANOS = Duration.ofMillis(100).toNanos();
    private static final long MAX_REFRESH_NANOS = Duration.ofMinutes(1).toNanos();

    private final Supplier<Call<?, ?, Boolean>> askCluster;
    private final String clientId = UUID.randomUUID().toString();
    private final AtomicLong sequence = new AtomicLong();

    /** The cluster's time minus this machine's. */
    private volatile long offsetMillis;
    /** The lowest time for an ID: see {@link RequestId.ClusterTime#usableMillis}. */
    private volatile long minMillis;

    // This field and all below are guarded by this.
    private final List<Runnable> waiting = new ArrayList<>();
    private @Nullable Call<?, ?, Boolean> lastQuestion;
    private boolean asking;
    private boolean known;
    private boolean supported;
    private @Nullable Throwable lastFailure;
    private long refreshNanos = MIN_REFRESH_NANOS;
    private long refreshAtNanos = System.nanoTime();

    RequestIds(Supplier<Call<?, ?, Boolean>> askCluster) {
        this.askCluster = askCluster;
    }

    /** Returns whether a cluster that supports IDs applies this method once for each ID. */
    static boolean appliesTo(MethodDescriptor<?, ?> method) {
        return method.getSchemaDescriptor() instanceof ProtoMethodDescriptorSupplier schema
                && schema.getMethodDescriptor().getOutputType().getOptions().hasExtension(Options.resultNumber);
    }

    /**
     * Runs {@code write} as soon as it is known whether the cluster supports IDs, or the attempt to find out has
     * failed.
     *
     * @param needsSupport whether the write fails without support, and so must not rely on an old "no"
     */
    void whenKnown(boolean needsSupport, Runnable write) {
        boolean ready;
        boolean ask;
        synchronized (this) {
            ready = needsSupport ? supported : known;
            if (!ready) waiting.add(write);
            ask = !asking && (!ready || System.nanoTime() - refreshAtNanos >= 0);
            asking |= ask;
        }
        if (ready) write.run();
        if (!ask) return;
        var question = askCluster.get();
        synchronized (this) {
            lastQuestion = question;
        }
        question.whenComplete(this::onAnswer);
    }

    private void onAnswer(@Nullable Boolean answer, @Nullable Throwable failure) {
        List<Runnable> writes;
        synchronized (this) {
            asking = false;
            known |= !(failure instanceof StoreUnavailableException);
            if (answer != null) supported = answer;
            lastFailure = failure;
            // The answer may have come from a member that lags behind, so the first refreshes come soon.
            refreshAtNanos = System.nanoTime() + (supported ? MAX_REFRESH_NANOS : refreshNanos);
            refreshNanos = Math.min(2 * refreshNanos, MAX_REFRESH_NANOS);
            writes = List.copyOf(waiting);
            waiting.clear();
        }
        writes.forEach(Runnable::run);
    }

    synchronized boolean isKnown() {
        return known;
    }

    /** Returns the error for a put with a TTL or a sequential key, or null if the cluster supports them. */
    synchronized @Nullable Throwable whyUnsupported() {
        if (supported) return null;
        // actd answers the question for every user, but some versions of etcd only for root.
        boolean refused = lastFailure instanceof StoreException e && e.status().equals("PERMISSION_DENIED");
        if (lastFailure != null && !refused) return lastFailure;
        return new StoreException(
                "the server does not support a TTL or a sequential key in a put: they need actd", "UNIMPLEMENTED");
    }

    /** Says why the cluster has not answered, for a write that timed out while it was waiting. */
    String failureReasons() {
        Call<?, ?, Boolean> question;
        synchronized (this) {
            question = lastQuestion;
        }
        return question == null ? "no response" : question.failureReasons();
    }

    /** Returns a new ID, or null if the cluster is not known to support them. */
    @Nullable
    String next() {
        synchronized (this) {
            if (!supported) return null;
        }
        return Math.max(minMillis, System.currentTimeMillis() + offsetMillis) + "-" + clientId + "-"
                + sequence.incrementAndGet();
    }

    /** Adopts the cluster's time if the error rejects the time of an ID, and returns whether it does. */
    boolean adjustClock(String error) {
        var time = RequestId.ClusterTime.parse(error);
        if (time == null) return false;
        setClusterTime(time.nowMillis());
        minMillis = time.usableMillis() > time.nowMillis() ? time.usableMillis() : 0;
        return true;
    }

    void setClusterTime(long unixMillis) {
        offsetMillis = unixMillis - System.currentTimeMillis();
    }
}
