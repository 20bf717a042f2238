package io.actd.extensions.standby;

import io.actd.protocol.GoDuration;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.extension.StandbyState;
import io.actd.protocol.extension.StandbyState.Phase;
import java.time.Duration;
import java.util.concurrent.CompletionStage;

/**
 * The leader's steps in the phases of a takeover.
 *
 * <pre>
 *   FOLLOWING ─► FENCING ─► PROMOTED ─► FINISHED
 *       ▲           │
 *       └─ ABORTING ◄┘
 * </pre>
 *
 * <p>At most one side accepts writes, wherever a step is interrupted and however late its requests arrive. PROMOTED is
 * proposed only after the fence of its epoch was seen, and that fence is lifted only after ABORTING is committed. Both
 * name the epoch of FENCING, so the log accepts only one of them.
 */
final class Takeover {
    /** The time after which the phase FENCING is given up. */
    static final Duration MAX_PAUSE = Duration.ofSeconds(10);

    /** The time in which the standby must get the last revisions of the fenced source. */
    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(3);

    /** The hashes of a larger store are compared after the pause of the writes, instead of during it. */
    private static final long MAX_FENCED_HASH_BYTES = 8 << 20;

    private final Attempt attempt;
    private final LocalMember member;
    private final UpdateProposer proposer;
    private final Fence fence;
    private final long epoch;

    Takeover(Attempt attempt) {
        this.attempt = attempt;
        this.member = attempt.member;
        this.proposer = attempt.newProposer();
        this.fence = new Fence(attempt);
        this.epoch = proposer.state.getEpoch();
    }

    /** Leads from FENCING to PROMOTED, or else to ABORTING. */
    CompletionStage<Void> fenceAndOpen() {
        var failpoints = member.environment.failpoints();
        failpoints.hit("standby-before-fence");
        var opened = fence.raise(epoch)
                .thenCompose(raised -> {
                    failpoints.hit("standby-after-fence");
                    return sourceRevision();
                })
                .thenCompose(this::copyRestAndOpen);
        return attempt.within(MAX_PAUSE, "the takeover needs more than " + GoDuration.format(MAX_PAUSE), opened)
                .exceptionallyCompose(failure -> abort(StandbyException.reason(failure)));
    }

    private CompletionStage<Void> copyRestAndOpen(long revision) {
        boolean comparesHashes = member.store().space().sizeInUseBytes() <= MAX_FENCED_HASH_BYTES;
        return attempt.await(member.awaitRevision(revision, DRAIN_TIMEOUT))
                .thenCompose(drained -> Poller.poll(attempt, proposer, false))
                .thenCompose(polled -> comparesHashes ? new Verifier(attempt, proposer).verify() : Stages.of(""))
                .thenCompose(verified -> fence.isRaised(epoch))
                .thenCompose(isRaised -> sourceRevision().thenApply(now -> isRaised && now == revision))
                .thenCompose(isFenced -> {
                    StandbyException.throwIf(!isFenced, "somebody has lifted the fence");
                    return proposer.commit(
                            StandbyState.newBuilder().setPhase(Phase.PROMOTED).setPromotedRevision(revision));
                });
    }

    private CompletionStage<Long> sourceRevision() {
        return attempt.source.onAnyMember(from -> from.header(member)).thenApply(ResponseHeader::getRevision);
    }

    /** Leads from FENCING to ABORTING, unless a promotion whose outcome was unknown has come first. */
    CompletionStage<Void> abort(String reason) {
        var aborting = StandbyState.newBuilder().setPhase(Phase.ABORTING).setAbortReason(reason);
        var withoutFailures = attempt.newProposer();
        return withoutFailures.state.getEpoch() == epoch ? withoutFailures.commit(aborting) : Stages.done();
    }

    /** Leads from ABORTING to FOLLOWING. */
    CompletionStage<Void> unfence() {
        member.environment.failpoints().hit("standby-before-unfence");
        return fence.liftBefore(epoch)
                .thenCompose(lifted -> proposer.commit(StandbyState.newBuilder().setPhase(Phase.FOLLOWING)));
    }

    /** In the phase PROMOTED, keeps the leases of the source's remaining clients, and checks the fence. */
    CompletionStage<Void> watchFormerSource() {
        return attempt.source
                .onAnyMember(from -> from.header(member).thenCompose(header -> new Poller(attempt, from, proposer)
                        .holdLeasesThatLiveOnTheSource()
                        .thenApply(held -> header.getRevision())))
                .thenCompose(
                        revision -> fence.isRaised(epoch - 1)
                                .thenAccept(
                                        isRaised -> StandbyException.throwIf(
                                                !isRaised || revision != proposer.state.getPromotedRevision(),
                                                "the fence was lifted, so the source accepts writes that this cluster does not get: stop the source")));
    }
}
