package io.actd.extensions.standby;

import com.google.common.base.Splitter;
import io.actd.grpc.client.Channels;
import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.RpcException;
import io.actd.persistence.environment.UncheckedIo;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.StandbyUpdate;
import io.actd.protocol.extension.StandbyChangeRequest;
import io.actd.protocol.extension.StandbyState;
import io.actd.protocol.extension.StandbyState.Phase;
import io.actd.protocol.extension.StandbyStatus;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Runs one command of the operator, on any member. Blocking.
 *
 * <pre>
 *   FOLLOWING ─► FENCING ─► PROMOTED ─► FINISHED
 *       ▲           │
 *       └─ ABORTING ◄┘
 * </pre>
 *
 * <p>At most one side accepts writes, wherever a command is interrupted and however many run at once. PROMOTED is
 * proposed only after the fence of its epoch was seen, and that fence is lifted only after ABORTING is committed. Both
 * name the epoch of FENCING, so the log accepts only one of them.
 */
final class Takeover {
    private static final long DEFAULT_BUMP = 1_000_000_000;
    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(15);

    /** A comparison that takes longer than this is repeated after the pause of the writes, instead of during it. */
    private static final Duration MAX_FENCED_HASH_TIME = Duration.ofMillis(250);

    private static final String NEXT_STEPS =
            "Move all clients here, stop the source for good, and then run \"actdctl standby finish\". Until then, a lease that may be alive on the source does not expire here.";

    private final LocalMember member;
    private final SourceClient source;
    private final StandbyChangeRequest request;
    private final Fence fence;
    private final Verifier verifier;
    private final List<String> notes = new ArrayList<>();

    /** Proposes in the epoch on which the command's decisions rest. */
    private UpdateProposer proposer;

    Takeover(LocalMember member, SourceClient source, StandbyChangeRequest request) {
        this.member = member;
        this.source = source;
        this.request = request;
        this.fence = new Fence(member, source);
        this.verifier = new Verifier(member, source);
        this.proposer = new UpdateProposer(member, 0);
    }

    /** Returns the notes for the operator. */
    List<String> run(StandbyStatus status) {
        switch (request.getAction()) {
            case PROMOTE -> {
                if (phase() == Phase.PROMOTED || phase() == Phase.FINISHED) {
                    notes.add("This cluster has already taken over.");
                } else if (request.getForce()) {
                    promoteWithoutSource(status);
                } else {
                    promote();
                }
                if (phase() == Phase.PROMOTED) notes.add(NEXT_STEPS);
            }
            case ABORT -> abort();
            case FINISH -> finish();
            case RESEED -> reseed();
            case UNSPECIFIED, UNRECOGNIZED -> throw new StandbyException("the action is unknown");
        }
        if (request.getDryRun()) notes.add("The checks have passed. This was a dry run.");
        return notes;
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

    private void enter(StandbyState.Builder next) {
        proposer.commit(next);
        var entered = new UpdateProposer(member, 0);
        EtcdError.STANDBY_CHANGED.throwIf(entered.state.getEpoch() != proposer.state.getEpoch() + 1);
        proposer = entered;
    }

    private void promote() {
        if (phase() != Phase.FENCING) requireMayEnter(Phase.FENCING);
        StandbyException.throwIf(
                member.api.state().alarms().any(AlarmType.NONE), "it has an alarm, and would accept no writes");
        fence.requireNoOtherAlarm();

        long startNanos = member.nanoTime();
        verify();
        boolean hashIsQuick = member.since(startNanos).compareTo(MAX_FENCED_HASH_TIME) < 0;
        // Whatever is copied now does not lengthen the pause.
        poll(true);
        drain();
        if (request.getDryRun()) return;

        if (phase() != Phase.FENCING) enter(StandbyState.newBuilder().setPhase(Phase.FENCING));
        try {
            fenceAndOpen(hashIsQuick);
        } catch (RuntimeException e) {
            abortUnlessPromoted(e);
            proposer = new UpdateProposer(member, 0);
            notes.add("This cluster accepts writes.");
        }
        if (!hashIsQuick) verifyAfterOpening();
    }

    private void fenceAndOpen(boolean comparesHashes) {
        var failpoints = member.environment.failpoints();
        long epoch = proposer.state.getEpoch();
        long startNanos = member.nanoTime();
        failpoints.hit("standby-before-fence");
        fence.raise(epoch);
        failpoints.hit("standby-after-fence");
        long revision = drain();
        notes.add("The source is fenced at revision " + revision + ", which the standby has.");
        poll(false);
        if (comparesHashes) verify();
        StandbyException.throwIf(!fence.isRaised(epoch) || drain() != revision, "somebody has lifted the fence");
        enter(StandbyState.newBuilder().setPhase(Phase.PROMOTED).setPromotedRevision(revision));
        failpoints.hit("standby-after-promotion");
        notes.add("This cluster accepts writes. They were paused for "
                + member.since(startNanos).toMillis() + " ms.");
    }

    /** Waits until this member has the source's current revision, and returns it. */
    private long drain() {
        long revision = source.onAnyMember(() -> source.header(member)).getRevision();
        member.awaitRevision(revision, DRAIN_TIMEOUT);
        return revision;
    }

    private void poll(boolean copiesUnknownUsers) {
        var poller = new Poller(member, source, proposer);
        source.onAnyMember(() -> UncheckedIo.get(() -> {
            poller.poll();
            if (copiesUnknownUsers) poller.copyUsers(true);
            return poller;
        }));
    }

    private void verify() {
        var result = verifier.verify();
        proposer.commit(result.change());
        notes.add(result.note());
    }

    private void verifyAfterOpening() {
        try {
            verify();
        } catch (StandbyException.Diverged e) {
            throw new StandbyException("it has taken over and accepts writes, but " + e.getMessage());
        } catch (RuntimeException e) {
            notes.add("The hashes could not be compared again: " + StandbyException.reason(e));
        }
    }

    /** Returns only if the promotion was committed after all, or by a concurrent command. */
    private void abortUnlessPromoted(RuntimeException failure) {
        var reason = StandbyException.reason(failure);
        try {
            member.catchUp();
            var state = member.state();
            if (StandbyTable.acceptsWrites(state.getPhase())) return;
            // If another command has aborted, it may have looked for the fence before this one raised it.
            if (state.getEpoch() == proposer.state.getEpoch()) abort();
            else if (StandbyTable.follows(state.getPhase())) fence.liftBefore(proposer.state.getEpoch() + 1);
        } catch (RuntimeException e) {
            throw new StandbyException(
                    reason + "; the source may be fenced, so repeat the command, or run \"actdctl standby abort\"");
        }
        throw new StandbyException(reason + "; this takeover was aborted");
    }

    private void abort() {
        requireMayEnter(Phase.ABORTING);
        if (request.getDryRun()) return;
        enter(StandbyState.newBuilder().setPhase(Phase.ABORTING));
        member.environment.failpoints().hit("standby-before-unfence");
        fence.liftBefore(proposer.state.getEpoch());
        enter(StandbyState.newBuilder().setPhase(Phase.FOLLOWING));
        notes.add("The source is not fenced by this standby, which follows it.");
    }

    private void promoteWithoutSource(StandbyStatus status) {
        requireMayEnter(Phase.FINISHED);
        StandbyException.throwIf(
                phase() != Phase.STOPPED && sourceServesClients(),
                "the source works, so both sides would accept writes: take over without --force, or stop the source first");
        long bump = request.getBumpRevision() == 0 ? DEFAULT_BUMP : request.getBumpRevision();
        StandbyException.throwIf(
                bump <= status.getLagRevisions() || bump >= Update.MAX_REVISION,
                "--bump-revision must be above " + status.getLagRevisions() + " and below " + Update.MAX_REVISION);
        long revision = member.revision();
        if (!request.getDryRun()) {
            proposer.commit(StandbyUpdate.newBuilder()
                    .setState(StandbyState.newBuilder().setPhase(Phase.FINISHED))
                    .setBumpRevision(bump));
            revision = member.state().getPromotedRevision();
        }
        notes.add("All that the source has written after revision " + revision
                + " is lost, as are its last changes of leases and users.");
        notes.add(
                status.getSourceRevision() == 0
                        ? "This member cannot tell how much that is."
                        : "That is at least " + status.getLagRevisions()
                                + " revisions. This member was last known to be up to date "
                                + status.getLagMillis() / 1000 + " s ago, or before its start.");
        notes.add("The revision becomes " + (revision + bump)
                + " and the history is compacted, so that all watchers list their keys again.");
        notes.add("The source is not fenced. Make sure that it never serves a client again.");
        if (!request.getDryRun()) notes.add("This cluster accepts writes.");
    }

    /** A source that rejects the standby's credentials still serves other clients. */
    private boolean sourceServesClients() {
        try {
            source.onAnyMember(() -> source.header(member));
            return true;
        } catch (RpcClient.AuthenticationException e) {
            return e.getCause() instanceof RpcException login && login.is(EtcdError.AUTH_FAILED);
        } catch (RpcException e) {
            return e.is(EtcdError.PERMISSION_DENIED) || e.is(EtcdError.USER_EMPTY);
        } catch (StandbyException e) {
            return false;
        }
    }

    private void finish() {
        if (phase() != Phase.FINISHED) {
            StandbyException.throwIf(phase() != Phase.PROMOTED, "it has not taken over");
            if (!request.getForce()) requireSourceIsDown();
            if (request.getDryRun()) return;
            enter(StandbyState.newBuilder().setPhase(Phase.FINISHED));
        }
        notes.add("The takeover is finished, and all leases can expire. The flags --standby-* can be removed.");
    }

    private void requireSourceIsDown() {
        for (var url : Splitter.on(',').split(proposer.state.getSource())) {
            try (var socket = new Socket()) {
                socket.connect(Channels.address(URI.create(url)), (int) StandbySettings.TIMEOUT.toMillis());
            } catch (IOException down) {
                continue;
            }
            throw new StandbyException(
                    url
                            + " still accepts connections, so a client may hold a lock there: stop the source, or add --force if no client can reach it");
        }
    }

    private void reseed() {
        requireMayEnter(Phase.CLEARING);
        for (var status : member.join(member.api.statuses())) {
            StandbyException.throwIf(
                    !status.getReachable(),
                    "all its members must run, but " + status.getMember().getName() + " does not respond");
        }
        // The data is discarded only if the source can replace it.
        long revision = source.onAnyMember(source::header).getRevision();
        member.checks.beforeSeeding(source, member.store().space().sizeBytes());
        notes.add("The members discard their data at revision " + member.revision()
                + ", restart, and copy the source, which is at revision " + revision + ".");
        if (request.getDryRun()) return;
        proposer.commit(StandbyState.newBuilder()
                .setPhase(Phase.CLEARING)
                .setClearedIncarnation(ThreadLocalRandom.current().nextLong() | 1));
    }
}
