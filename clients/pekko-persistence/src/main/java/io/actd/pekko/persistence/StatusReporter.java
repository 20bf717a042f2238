package io.actd.pekko.persistence;

import io.actd.client.Op;
import io.actd.client.Session;
import io.actd.pekko.ActdStore;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import javax.management.JMException;
import javax.management.ObjectName;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes the status of a worker through JMX, and in a key that ends with the worker's session. It outlives the
 * worker's restarts. An unchanged status is not written again, so an idle projection creates no revisions. Thread-safe.
 */
final class StatusReporter implements ProjectionMXBean {
    /** A worker that catches up also waits for its source, so it counts as idle only after this time. */
    private static final long IDLE_MILLIS = 2000;

    private static final int MAX_ERROR_CHARS = 500;
    private static final Logger LOG = LoggerFactory.getLogger(ActdProjection.class);

    private final ActdStore shared;
    private final String key;

    // This field and all below are guarded by this.
    private @Nullable ObjectName registered;
    private CompletableFuture<Optional<Published>> published = CompletableFuture.completedFuture(Optional.empty());
    private boolean closed;
    private boolean paused;
    private boolean busy;
    private String error = "";
    private long skipped;

    /**
     * When the current or last envelope was created, or the idle worker failed, in epoch milliseconds; 0 if that is
     * unknown.
     */
    private long createdMillis;

    /** When the worker ran out of envelopes, in epoch milliseconds; 0 while it has some. */
    private long drainedMillis;

    /** When the first probe since the store's last response was sent, in epoch milliseconds; 0 if there is none. */
    private long unansweredMillis;

    /** @param status empty if the write has failed */
    private record Published(Session session, String status) {}

    StatusReporter(ActdStore shared, String key) {
        this.shared = shared;
        this.key = key;
    }

    synchronized void register(String system, String name, String worker) {
        try {
            var objectName = new ObjectName("io.actd:type=Projection,system=" + ObjectName.quote(system) + ",name="
                    + ObjectName.quote(name) + ",key=" + ObjectName.quote(worker));
            ManagementFactory.getPlatformMBeanServer().registerMBean(this, objectName);
            registered = objectName;
        } catch (JMException e) {
            LOG.warn("failed to register the metrics for {}: {}", key, e.toString());
        }
    }

    synchronized void onEnvelope(long creationMillis) {
        createdMillis = creationMillis;
        drainedMillis = 0;
    }

    synchronized void onDrained() {
        drainedMillis = System.currentTimeMillis();
    }

    synchronized void onPaused(boolean isPaused) {
        paused = isPaused;
    }

    synchronized void onBusy(boolean isBusy) {
        busy = isBusy;
    }

    synchronized void onFailure(Throwable failure) {
        long now = System.currentTimeMillis();
        if (envelopeLagMillis(now) == 0) createdMillis = now - outageMillis(now);
        var text = failure + (failure.getCause() == null ? "" : ": " + failure.getCause());
        error = text.substring(0, Math.min(text.length(), MAX_ERROR_CHARS));
    }

    synchronized void onRecovered() {
        error = "";
    }

    synchronized void onSkipped(int envelopes) {
        skipped += envelopes;
    }

    @Override
    public synchronized long getLagMillis() {
        long now = System.currentTimeMillis();
        return Math.max(envelopeLagMillis(now), outageMillis(now));
    }

    private long envelopeLagMillis(long now) {
        boolean drained = drainedMillis != 0 && error.isEmpty();
        if (createdMillis <= 0 || (drained && now - drainedMillis > IDLE_MILLIS)) return 0;
        return Math.max(0, (drained ? drainedMillis : now) - createdMillis);
    }

    private long outageMillis(long now) {
        return unansweredMillis != 0 && now - unansweredMillis > IDLE_MILLIS ? now - unansweredMillis : 0;
    }

    @Override
    public synchronized ProjectionStatus.State getState() {
        if (paused && !busy) return ProjectionStatus.State.PAUSED;
        return error.isEmpty() ? ProjectionStatus.State.RUNNING : ProjectionStatus.State.FAILING;
    }

    @Override
    public synchronized long getSkippedEnvelopes() {
        return skipped;
    }

    /** A watch waits silently for an unreachable store, so only a read tells an outage from an idle source. */
    private void probe() {
        if (unansweredMillis == 0) unansweredMillis = System.currentTimeMillis();
        shared.store().async().get(Op.get(key).countOnly()).thenRun(this::onAnswered);
    }

    private synchronized void onAnswered() {
        unansweredMillis = 0;
    }

    /**
     * Starts to write the status if it has changed or its session is lost. After a failure, the next call tries again.
     */
    synchronized void publish() {
        if (closed) return;
        probe();
        if (!published.isDone()) return;
        var status = new ProjectionStatus(getState(), Duration.ofMillis(getLagMillis()), error).format();
        var last = published.join().filter(previous -> previous.session.isAlive());
        if (last.isPresent() && last.get().status.equals(status)) return;
        var store = shared.store().async();
        var session = last.map(previous -> CompletableFuture.completedStage(previous.session))
                .orElseGet(() -> store.session(shared.sessionTimeout()));
        published = session.thenCompose(
                        open -> store.put(Op.put(key, status).withSession(open)).handle((done, failure) -> {
                            if (failure != null) LOG.warn("failed to write {}: {}", key, failure.toString());
                            return Optional.of(new Published(open, failure == null ? status : ""));
                        }))
                .exceptionally(noSession -> Optional.empty())
                .toCompletableFuture();
    }

    /** The stage completes when no write of the status is in flight that could overwrite that of a successor. */
    synchronized CompletionStage<?> close() {
        closed = true;
        try {
            if (registered != null) ManagementFactory.getPlatformMBeanServer().unregisterMBean(registered);
        } catch (JMException e) {
            LOG.warn("failed to unregister the metrics for {}: {}", key, e.toString());
        }
        return published.thenAccept(last -> last.ifPresent(previous -> previous.session.revoke()));
    }
}
