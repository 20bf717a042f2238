package io.actd.extensions.standby;

import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.extension.StandbyState.Phase;
import io.actd.protocol.extension.StandbyStatus;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Reads the source's revision, to measure this member's lag and to serve its linearizable reads. Thread-safe. */
final class SourceRevision {
    private static final int MAX_SAMPLES = 4096;

    /** The source had acknowledged no later revision at this time. */
    private record Sample(long nanos, long revision) {}

    private final LocalMember member;

    // Guarded by this.
    private final Deque<Sample> unreached = new ArrayDeque<>();
    private long reachedNanos;
    private long newest;
    private String error = "";

    /** Shared by the reads that have arrived since the last probe began; null if there are none. */
    private @Nullable CompletableFuture<Long> waiting;

    SourceRevision(LocalMember member) {
        this.member = member;
        this.reachedNanos = member.nanoTime();
        if (!member.settings.isEnabled()) error = "this member runs without --standby-of";
    }

    /** Completes once this member has all that the source has acknowledged by now, or fails with STANDBY_BEHIND. */
    synchronized CompletableFuture<Long> awaitCurrent() {
        if (StandbyTable.acceptsWrites(member.state().getPhase())) return CompletableFuture.completedFuture(0L);
        if (!member.settings.isEnabled()) return CompletableFuture.failedFuture(behind());
        if (waiting == null) waiting = new CompletableFuture<>();
        notifyAll();
        return waiting;
    }

    private static RequestException behind() {
        return new RequestException(
                EtcdError.STANDBY_BEHIND, "see \"actdctl standby status\", or make the read serializable");
    }

    /** Probes each second, and at once for a read, until the cluster accepts writes or the member stops. */
    void run() {
        try (var source = new SourceClient(member.settings)) {
            for (boolean isLast = false; !isLast; ) {
                isLast = member.isClosed()
                        || StandbyTable.acceptsWrites(member.visibleState().getPhase());
                var reads = takeWaiting(isLast);
                long revision = isLast ? 0 : probe(source);
                if (reads == null) continue;
                if (revision > 0) {
                    member.await(StandbySettings.TIMEOUT, () -> member.isClosed() || member.revision() >= revision);
                }
                boolean isCurrent = revision > 0 && member.revision() >= revision;
                if (isCurrent || StandbyTable.acceptsWrites(member.state().getPhase())) reads.complete(revision);
                else reads.completeExceptionally(behind());
            }
        } catch (InterruptedException | StandbyException e) {
            // The member has stopped, and with it the calls that waited.
        }
    }

    @SuppressWarnings("WaitNotInLoop") // an early probe does no harm
    private synchronized @Nullable CompletableFuture<Long> takeWaiting(boolean atOnce) throws InterruptedException {
        if (waiting == null && !atOnce) wait(StandbyTasks.INTERVAL.toMillis());
        var reads = waiting;
        waiting = null;
        return reads;
    }

    /** Returns the source's revision, or 0 if it is unknown or belongs to another history. */
    private long probe(SourceClient source) {
        long nanos = member.nanoTime();
        try {
            long revision = source.onAnyMember(() -> source.header(member)).getRevision();
            if (member.state().getPhase() == Phase.STOPPED) return 0;
            add(new Sample(nanos, revision));
            return revision;
        } catch (RuntimeException e) {
            synchronized (this) {
                error = StandbyException.reason(e);
            }
            return 0;
        }
    }

    private synchronized void add(Sample sample) {
        error = "";
        newest = sample.revision();
        dropReached();
        if (unreached.size() == MAX_SAMPLES) unreached.removeLast();
        unreached.add(sample);
    }

    private void dropReached() {
        while (!unreached.isEmpty() && unreached.peek().revision() <= member.revision()) {
            reachedNanos = unreached.remove().nanos();
        }
    }

    /** Returns how long ago the source had nothing that this member lacks, as far as that is known. */
    synchronized Duration lag() {
        dropReached();
        return member.since(reachedNanos);
    }

    synchronized StandbyStatus.Builder status() {
        return StandbyStatus.newBuilder()
                .setSourceRevision(newest)
                .setLagRevisions(Math.max(0, newest - member.revision()))
                .setLagMillis(lag().toMillis())
                .setSourceError(error);
    }
}
