package io.actd.extensions.standby;

import io.actd.extensions.standby.source.SourceException;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.extension.StandbyState.Phase;
import io.actd.protocol.extension.StandbyStatus;
import io.actd.protocol.extension.StandbyStatus.SourceFailure;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletionStage;

/** Reads the source's revision, to measure this member's lag and to serve its linearizable reads. Thread-safe. */
final class SourceRevision {
    private static final int MAX_SAMPLES = 4096;

    /** The source is probed each second. */
    private static final Duration MAX_SILENCE = Duration.ofSeconds(3);

    /** The source had acknowledged no later revision at this time. */
    private record Sample(long nanos, long revision) {}

    private final LocalMember member;
    private final SharedRequest<Boolean> isCurrent = new SharedRequest<>(this::probeAndCatchUp);

    // Guarded by this.
    private final Deque<Sample> unreached = new ArrayDeque<>();
    private long reachedNanos;
    private long newest;
    private long respondedNanos;
    private String error = "";
    private SourceFailure errorKind = SourceFailure.NONE;

    SourceRevision(LocalMember member) {
        this.member = member;
        this.reachedNanos = member.nanoTime();
        this.respondedNanos = reachedNanos;
        if (!member.settings.isEnabled()) onFailure(new StandbyException("this member runs without --standby-of"));
    }

    /**
     * Completes once this member has all revisions and users that the source has acknowledged by now, or its cluster
     * accepts writes. Otherwise it fails with {@code STANDBY_BEHIND}.
     */
    CompletionStage<?> awaitCurrent() {
        return isCurrent.get().thenAccept(isReached -> {
            if (isReached || member.acceptsWrites()) return;
            throw new RequestException(
                    EtcdError.STANDBY_BEHIND, "see \"actdctl standby status\", or make the read serializable");
        });
    }

    private CompletionStage<Boolean> probeAndCatchUp() {
        if (member.state().getPhase() == Phase.STOPPED) return Stages.of(false);
        long nanos = member.nanoTime();
        return member.sourceUsers
                .read()
                .thenCompose(reading -> {
                    add(new Sample(nanos, reading.revision()), false);
                    return member.conditions.await(
                            SourceMember.TIMEOUT,
                            () -> (member.revision() >= reading.revision()
                                            && reading.areCopied().getAsBoolean())
                                    || member.acceptsWrites());
                })
                .exceptionally(failure -> false);
    }

    /** Reads and records the source's revision. In the phase STOPPED, it may belong to another history. */
    CompletionStage<Long> probe(SourceClient source) {
        long nanos = member.nanoTime();
        boolean isStopped = member.state().getPhase() == Phase.STOPPED;
        return source.onAnyMember(each -> isStopped ? each.header() : each.header(member))
                .thenApply(ResponseHeader::getRevision)
                .whenComplete((revision, failure) -> {
                    if (failure == null) add(new Sample(nanos, revision), isStopped);
                    else onFailure(failure);
                });
    }

    private synchronized void add(Sample sample, boolean isStopped) {
        error = "";
        errorKind = SourceFailure.NONE;
        respondedNanos = member.nanoTime();
        newest = sample.revision();
        if (isStopped) return;
        dropReached();
        if (unreached.size() == MAX_SAMPLES) unreached.removeLast();
        unreached.add(sample);
    }

    private synchronized void onFailure(Throwable failure) {
        error = StandbyException.reason(failure);
        errorKind = Stages.cause(failure) instanceof SourceException call ? call.kind() : SourceFailure.UNKNOWN;
    }

    /** Returns whether the source has responded a moment ago, so that a call to it will probably not time out. */
    synchronized boolean isResponding() {
        return member.since(respondedNanos).compareTo(MAX_SILENCE) < 0;
    }

    private void dropReached() {
        while (!unreached.isEmpty() && unreached.peek().revision() <= member.revision()) {
            reachedNanos = Math.max(reachedNanos, unreached.remove().nanos());
        }
    }

    /** Returns the source's revision at the last probe, or 0 if none has succeeded. */
    synchronized long newest() {
        return newest;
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
                .setSourceError(error)
                .setSourceFailure(errorKind);
    }
}
