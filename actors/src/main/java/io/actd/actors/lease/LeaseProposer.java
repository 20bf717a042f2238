package io.actd.actors.lease;

import io.actd.actors.api.ProposalApi;
import io.actd.actors.api.ReadApi;
import io.actd.actors.api.ReadTask;
import io.actd.actors.api.ReadTask.Origin;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.LeaseCheckpoint;
import io.actd.protocol.api.LeaseCheckpointRequest;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.statemachine.CommandPayload;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;

/**
 * Proposes the lessor's commands, and sends it each outcome as a message. A command enters the log only in the term in
 * which the lessor issued it, because a later leader may have renewed the lease (spec L-13, track record L1).
 */
record LeaseProposer(ProposalApi log, ReadApi reads, ActorRef<Lessor.Command> lessor) {

    private record Read(@Nullable List<Long> leaseIds, Origin origin, Consumer<@Nullable EtcdError> onDone)
            implements ReadTask {
        @Override
        public void run() {
            onDone.accept(null);
        }

        @Override
        public void reject(EtcdError error) {
            onDone.accept(error);
        }
    }

    /**
     * Runs a linearizable read, which proves leadership and applies the committed entries that
     * {@link ReadTask#leaseIds} describes. Then sends the message, built from null on success or from the error.
     */
    void whenApplied(
            @Nullable List<Long> leaseIds, Origin origin, Function<@Nullable EtcdError, Lessor.Command> message) {
        reads.linearizableRead(new Read(leaseIds, origin, error -> lessor.tell(message.apply(error))));
    }

    /** Like {@link #whenApplied}, and also waits until all earlier proposals are applied. */
    void whenProposalsApplied(long term, Function<@Nullable EtcdError, Lessor.Command> message) {
        var barrier = InternalRaftRequest.newBuilder().setLeaseCheckpoint(LeaseCheckpointRequest.getDefaultInstance());
        propose(
                term,
                barrier,
                outcome -> message.apply(outcome instanceof Outcome.Failure rejected ? rejected.error() : null));
    }

    void revoke(long term, TrackedLease lease, Function<Outcome, Lessor.Command> message) {
        var revoke = LeaseRevokeRequest.newBuilder().setID(lease.id);
        propose(term, requestFor(List.of(lease)).setLeaseRevoke(revoke), message);
    }

    void clearCheckpoint(long term, TrackedLease lease, Function<Outcome, Lessor.Command> message) {
        var clear = LeaseCheckpointRequest.newBuilder()
                .addCheckpoints(LeaseCheckpoint.newBuilder().setID(lease.id));
        propose(term, requestFor(List.of(lease)).setLeaseCheckpoint(clear), message);
    }

    /**
     * Proposes a checkpoint of remaining TTLs. Ignores the outcome: if a checkpoint is lost, the next round records the
     * remaining TTL again.
     */
    void checkpoint(long term, List<TrackedLease> leases) {
        var checkpoints = LeaseCheckpointRequest.newBuilder();
        for (var lease : leases) {
            checkpoints.addCheckpointsBuilder().setID(lease.id).setRemainingTTL(lease.checkpointSeconds);
        }
        log.proposeInTerm(term, command(requestFor(leases).setLeaseCheckpoint(checkpoints)), outcome -> {});
    }

    /** Returns a request that affects only these leases, and no later ones with the same IDs. */
    private static InternalRaftRequest.Builder requestFor(List<TrackedLease> leases) {
        var request = InternalRaftRequest.newBuilder();

        leases.forEach(lease -> request.addLeaseGrantIds(lease.grantId));
        return request;
    }

    private void propose(long term, InternalRaftRequest.Builder request, Function<Outcome, Lessor.Command> message) {
        log.proposeInTerm(term, command(request), outcome -> lessor.tell(message.apply(outcome)));
    }

    private CommandPayload command(InternalRaftRequest.Builder request) {
        return log.internalCommand(
                request.setUnixMillis(reads.state().proposals().unixMillis()));
    }
}
