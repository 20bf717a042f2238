package io.actd.extensions.standby;

import com.google.common.base.Splitter;
import com.google.common.hash.Hashing;
import io.actd.protocol.GoDuration;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.StandbyUpdate;
import io.actd.protocol.extension.StandbyChangeRequest;
import io.actd.protocol.extension.StandbyState;
import io.actd.protocol.extension.StandbyState.Phase;
import io.actd.protocol.extension.StandbyStatus;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Runs one command of the operator, on any member. It makes the checks, commits the next phase, and waits for what the
 * leader makes of that. So nothing is left half done if this member fails.
 */
final class OperatorCommand {
    private static final long DEFAULT_BUMP = 1_000_000_000;

    /** A takeover begins only if the standby gets the source's current revision within this time. */
    private static final Duration MAX_LAG = Duration.ofMillis(500);

    /** How long a command waits for a small lag, or for the end of the phase ABORTING. */
    private static final Duration PATIENCE = Duration.ofSeconds(15);

    private static final String NEXT_STEPS =
            "Stop the source for good, and then run \"actdctl standby finish\". Until then, a lease that may be alive on the source does not expire here.";

    private final Attempt attempt;
    private final LocalMember member;
    private final StandbyChangeRequest request;
    private final List<String> notes = new ArrayList<>();

    /** Proposes in the epoch on which the command's decisions rest. */
    private UpdateProposer proposer;

    OperatorCommand(Attempt attempt, StandbyChangeRequest request) {
        this.attempt = attempt;
        this.member = attempt.member;
        this.request = request;
        this.proposer = attempt.newProposer();
    }

    /** Returns the notes for the operator. */
    CompletionStage<List<String>> run() {
        var done =
                switch (request.getAction()) {
                    case PROMOTE -> promote();
                    case ABORT -> abort();
                    case FINISH -> finish();
                    case RESEED -> reseed();
                    case UNSPECIFIED, UNRECOGNIZED -> throw new StandbyException("the action is unknown");
                };
        return done.thenApply(succeeded -> {
            if (request.getDryRun()) notes.add("The checks have passed. This was a dry run.");
            return List.copyOf(notes);
        });
    }

    private Phase phase() {
        return proposer.state.getPhase();
    }

    private void requireMayEnter(Phase next) {
        var problem = proposer.state.getProblem();
        StandbyException.throwIf(
                !StandbyTable.successors(phase()).contains(next),
                "its phase is " + StandbyTable.name(phase()) + (problem.isEmpty() ? "" : ": " + problem));
    }

    /** Waits until the leader has ended a takeover in one way or the other, and continues in the phase after it. */
    private CompletionStage<Void> awaitOutcome() {
        return attempt.await(
                        Takeover.MAX_PAUSE.plus(PATIENCE), () -> member.state().getPhase() != Phase.FENCING)
                .thenCompose(
                        decided -> attempt.await(PATIENCE, () -> member.state().getPhase() != Phase.ABORTING))
                .thenRun(() -> proposer = attempt.newProposer());
    }

    private void requireUnfenced(String prefix) {
        var problem = proposer.state.getProblem();
        StandbyException.throwIf(
                phase() == Phase.FENCING || phase() == Phase.ABORTING,
                prefix + "the source may still be fenced, and the standby's leader goes on trying to lift the fence"
                        + (problem.isEmpty() ? "" : ": " + problem));
    }

    private CompletionStage<Void> promote() {
        StandbyException.throwIf(!member.acceptsWrites() && member.ports.isExposed(), PortGuard.REFUSAL);
        if (request.getForce() && !StandbyTable.acceptsWrites(phase())) return promoteWithoutSource();
        return awaitOutcome()
                .thenCompose(settled -> {
                    if (!StandbyTable.acceptsWrites(phase())) return checkAndTakeOver();
                    notes.add("This cluster has already taken over.");
                    return Stages.done();
                })
                .thenRun(() -> {
                    if (phase() == Phase.PROMOTED) notes.add(NEXT_STEPS);
                });
    }

    private CompletionStage<Void> checkAndTakeOver() {
        requireUnfenced("");
        requireMayEnter(Phase.FENCING);
        StandbyException.throwIf(
                member.api.state().alarms().any(AlarmType.NONE), "it has an alarm, and would accept no writes");
        return new Fence(attempt)
                .requireNoOtherAlarm()
                .thenCompose(done -> awaitSmallLag())
                .thenCompose(done -> new OtherClients(attempt).observe())
                .thenAccept(this::checkOtherClients)
                .thenCompose(done -> new Verifier(attempt, proposer).verify())
                .thenAccept(notes::add)
                // Whatever is copied now does not lengthen the pause.
                .thenCompose(done -> Poller.poll(attempt, proposer, true))
                .thenCompose(done -> awaitSmallLag())
                .thenCompose(done -> request.getDryRun() ? Stages.done() : takeOver());
    }

    /** Writes pause for as long as the standby needs for the source's last revisions. */
    private CompletionStage<Void> awaitSmallLag() {
        long startNanos = member.nanoTime();
        return attempt.repeat(() -> member.sourceRevision
                .probe(attempt.source)
                .thenCompose(revision -> attempt.await(MAX_LAG, () -> member.revision() >= revision))
                .thenApply(isReached -> {
                    StandbyException.throwIf(
                            !isReached && member.since(startNanos).compareTo(PATIENCE) > 0,
                            "it lags by %d revisions and %s, and writes would pause for as long: repeat the command when the source writes less"
                                    .formatted(
                                            member.sourceRevision.status().getLagRevisions(),
                                            GoDuration.format(Duration.ofSeconds(
                                                    member.sourceRevision.lag().toSeconds()))));
                    return !isReached;
                }));
    }

    private void checkOtherClients(OtherClients.Report report) {
        StandbyException.throwIf(
                !report.activities().isEmpty() && !request.getIgnoreClients(),
                "other clients still use the source: " + String.join(", and ", report.activities())
                        + ". After a takeover they would read old data there, and two of them could hold the same lock."
                        + " Move them to this cluster first, or add --ignore-clients");
        var doubts = String.join(", and ", report.doubts());
        StandbyException.throwIf(
                !doubts.isEmpty() && !request.getIgnoreClients(),
                "it cannot tell whether other clients still use the source: " + doubts
                        + ". Correct that, or make sure that none does and add --ignore-clients");
        if (!report.activities().isEmpty()) {
            notes.add("Other clients still use the source: " + String.join(", and ", report.activities())
                    + ". Move them here at once.");
        } else if (doubts.isEmpty()) {
            notes.add("No other client of the source was seen.");
        }
        if (!doubts.isEmpty()) notes.add("Clients of the source may have been overlooked: " + doubts + ".");
        if (!report.unreachable().isEmpty()) {
            notes.add("These members of the source are unreachable: " + report.unreachable());
        }
    }

    private CompletionStage<Void> takeOver() {
        long startNanos = member.nanoTime();
        return proposer.commit(StandbyState.newBuilder()
                        .setPhase(Phase.FENCING)
                        .setFenceId(Fence.idOf(member))
                        .setAbortReason(""))
                .thenCompose(begun -> awaitOutcome())
                .thenCompose(ended -> {
                    var state = proposer.state;
                    var reason =
                            state.getAbortReason().isEmpty() ? "the leader has not decided" : state.getAbortReason();
                    requireUnfenced(reason + "; ");
                    StandbyException.throwIf(
                            !StandbyTable.acceptsWrites(phase()), reason + "; this takeover was aborted");
                    notes.add("The source is fenced at revision " + state.getPromotedRevision()
                            + ", which the standby has.");
                    notes.add("This cluster accepts writes. They were paused for "
                            + member.since(startNanos).toMillis() + " ms.");
                    return state.getVerifiedRevision() == state.getPromotedRevision()
                            ? Stages.done()
                            : verifyAfterOpening();
                });
    }

    private CompletionStage<Void> verifyAfterOpening() {
        return new Verifier(attempt, proposer)
                .verify()
                .exceptionally(failure -> {
                    var reason = StandbyException.reason(failure);
                    StandbyException.throwIf(
                            Stages.cause(failure) instanceof StandbyException.Diverged,
                            "it has taken over and accepts writes, but " + reason);
                    return "The hashes could not be compared again: " + reason;
                })
                .thenAccept(notes::add);
    }

    private CompletionStage<Void> abort() {
        requireMayEnter(Phase.ABORTING);
        if (request.getDryRun()) return Stages.done();
        var aborting = StandbyState.newBuilder().setPhase(Phase.ABORTING);
        if (phase() == Phase.FENCING) aborting.setAbortReason("an operator has run \"actdctl standby abort\"");
        return proposer.commit(aborting).thenCompose(begun -> awaitOutcome()).thenRun(() -> {
            requireUnfenced("");
            notes.add("The source is not fenced by this standby, which follows it.");
        });
    }

    private CompletionStage<Void> promoteWithoutSource() {
        requireMayEnter(Phase.FINISHED);
        return findSignOfLife().thenCompose(sign -> {
            sign.ifPresent(this::checkSignOfLife);
            var status = member.status().orElseThrow();
            long bump = request.getBumpRevision() == 0 ? DEFAULT_BUMP : request.getBumpRevision();
            StandbyException.throwIf(
                    bump <= status.getLagRevisions() || bump >= Update.MAX_REVISION,
                    "--bump-revision must be above " + status.getLagRevisions() + " and below " + Update.MAX_REVISION);
            var forced = StandbyUpdate.newBuilder()
                    .setState(StandbyState.newBuilder().setPhase(Phase.FINISHED))
                    .setBumpRevision(bump);
            return (request.getDryRun() ? Stages.done() : proposer.commit(forced))
                    .thenRun(() -> describeLoss(status, member.copiedRevision(), bump));
        });
    }

    private void describeLoss(StandbyStatus status, long revision, long bump) {
        notes.add("All that the source has written after revision " + revision
                + " is lost, as are its last changes of leases and users.");
        if (phase() == Phase.STOPPED) {
            notes.add("The standby had stopped following, because " + proposer.state.getProblem()
                    + ". If the source was restored or replaced, all its writes since then are lost too.");
        }
        notes.add(
                status.getSourceRevision() == 0
                        ? "This member cannot tell how much that is."
                        : "That is at least %d revisions, because the source was last seen at revision %d. This member was last known to be up to date %d s ago, or before its start."
                                .formatted(
                                        Math.max(0, status.getSourceRevision() - revision),
                                        status.getSourceRevision(),
                                        status.getLagMillis() / 1000));
        notes.add("The revision becomes " + (revision + bump)
                + " and the history is compacted, so that all watchers list their keys again.");
        notes.add("The source is not fenced. Make sure that it never serves a client again.");
        if (!request.getDryRun()) notes.add("This cluster accepts writes.");
    }

    /** It uses the addresses in the state, because this member may run without the flags. */
    private CompletionStage<Optional<SignOfLife>> findSignOfLife() {
        var addresses =
                Splitter.on(',').splitToStream(proposer.state.getSource()).map(URI::create);
        return SignOfLife.find(attempt.source, addresses.toList());
    }

    private void checkSignOfLife(SignOfLife sign) {
        StandbyException.throwIf(
                sign.isCertain(),
                "the source works at " + sign.url() + ", so both sides would accept writes: stop the source first"
                        + (phase() == Phase.STOPPED ? "" : ", or take over without --force"));
        var doubt = sign.url() + " may still serve clients (" + sign.evidence() + ")";
        StandbyException.throwIf(
                !request.getIgnoreClients(),
                doubt + ": stop what listens there, or add --ignore-clients if no client can ever use it again");
        notes.add(doubt + ".");
    }

    private CompletionStage<Void> finish() {
        var done = Stages.done();
        if (phase() != Phase.FINISHED) {
            StandbyException.throwIf(phase() != Phase.PROMOTED, "it has not taken over");
            if (!request.getForce()) done = requireSourceIsDown();
            if (request.getDryRun()) return done;
            done = done.thenCompose(
                    down -> proposer.commit(StandbyState.newBuilder().setPhase(Phase.FINISHED)));
        }
        return done.thenRun(() -> notes.add(
                "The takeover is finished, and all leases can expire. The flags --standby-* can be removed."));
    }

    private CompletionStage<Void> requireSourceIsDown() {
        return findSignOfLife().thenAccept(sign -> {
            if (sign.isEmpty()) return;
            throw new StandbyException(
                    sign.get().url()
                            + " still accepts connections, so a client may hold a lock there: stop the source, or add --force if no client can reach it");
        });
    }

    private CompletionStage<Void> reseed() {
        requireMayEnter(Phase.CLEARING);
        return attempt.await(member.api.statuses())
                .thenAccept(statuses -> statuses.forEach(status -> StandbyException.throwIf(
                        !status.getReachable(),
                        "all its members must run, but " + status.getMember().getName() + " does not respond")))
                // The data is discarded only if the source can replace it.
                .thenCompose(done -> attempt.source.onAnyMember(from -> member.beforeSeeding(
                                from, member.store().space().sizeBytes())
                        .thenCompose(fits -> from.header())))
                .thenCompose(header -> {
                    notes.add("The members discard their data at revision " + member.revision()
                            + ", restart, and copy the source, which is at revision " + header.getRevision() + ".");
                    if (request.getDryRun()) return Stages.done();
                    return proposer.commit(StandbyState.newBuilder()
                            .setPhase(Phase.CLEARING)
                            .setClearedIncarnation(newIncarnationId()));
                });
    }

    /** The generator of the environment belongs to other threads, and a request ID is unique. */
    private long newIncarnationId() {
        var hasher = Hashing.sha256().newHasher();
        hasher.putLong(member.api.disk().incarnation().id()).putLong(member.api.nextRequestId());
        return hasher.hash().asLong() | 1;
    }
}
