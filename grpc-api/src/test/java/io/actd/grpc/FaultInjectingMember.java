package io.actd.grpc;

import com.google.protobuf.Message;
import io.actd.actors.api.Fitness;
import io.actd.actors.api.MemberChange;
import io.actd.actors.api.MemberEvent.TransferReason;
import io.actd.actors.api.MemberListener;
import io.actd.actors.api.PeerConnections;
import io.actd.actors.api.Problem;
import io.actd.actors.api.RaftStatus;
import io.actd.actors.api.ReadTask;
import io.actd.actors.api.ResponseCallback;
import io.actd.actors.api.ServiceStatus;
import io.actd.actors.member.MemberApi;
import io.actd.actors.member.Voters;
import io.actd.actors.peer.PeerQueries;
import io.actd.actors.peer.Reachability;
import io.actd.actors.watch.WatchHub;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.identity.DiskIdentity;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.extension.MemberStatus;
import io.actd.statemachine.CommandPayload;
import io.actd.statemachine.StateView;
import java.util.Collection;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;

/** Wraps a real member, so that a test can make it appear leaderless, lagging, or as another member of its cluster. */
final class FaultInjectingMember implements MemberApi {
    private volatile @Nullable Fitness fitness;
    private volatile Runnable fitnessListener = () -> {};
    private final MemberApi member;
    private volatile boolean leaderless;

    /** If set, receives the actions that complete keep-alives. */
    volatile @Nullable Collection<Runnable> heldKeepAlives;
    /** If set, receives the actions that pass proposals on. */
    volatile @Nullable Collection<Runnable> heldProposals;
    /** If set, receives the messages for the watch hub. */
    volatile @Nullable ActorRef<WatchHub.Command> watchHub;

    private volatile long memberId;
    private final AtomicReference<@Nullable CommandPayload> missing = new AtomicReference<>();
    private final AtomicReference<@Nullable CommandPayload> overtaking = new AtomicReference<>();

    FaultInjectingMember(MemberApi member) {
        this.member = member;
        this.memberId = member.memberId();
    }

    void impersonate(long other) {
        memberId = other;
    }

    /**
     * Simulates lag: the command appears to be applied elsewhere, and is applied here just before the next linearizable
     * read.
     */
    void delayUntilNextRead(CommandPayload command) {
        missing.set(command);
    }

    /** Puts this command into the log just ahead of the next proposal. */
    void overtakeNextProposal(CommandPayload command) {
        overtaking.set(command);
    }

    void loseLeader(boolean lost) {
        report(lost ? new Fitness(Set.of(Problem.NO_LEADER), false, Fitness.MAX_LEADERLESS_TIMEOUTS, 0) : Fitness.WELL);
    }

    void report(Fitness found) {
        fitness = found;
        leaderless = found.has(Problem.NO_LEADER);
        fitnessListener.run();
    }

    @Override
    public RaftStatus status() {
        var status = member.status();
        return leaderless
                ? new RaftStatus(status.role(), 0, status.term(), status.commitIndex(), status.persistedIndex(), 0)
                : status;
    }

    @Override
    public long nextRequestId() {
        return member.nextRequestId();
    }

    @Override
    public void propose(CommandPayload command, ResponseCallback callback) {
        var first = overtaking.getAndSet(null);
        var held = heldProposals;
        if (held != null) held.add(() -> member.propose(command, callback));
        else if (leaderless) callback.complete(Outcome.failure(EtcdError.DEADLINE_EXCEEDED));
        else if (first != null) member.propose(first, outcome -> member.propose(command, callback));
        else member.propose(command, callback);
    }

    @Override
    public void proposeInTerm(long term, CommandPayload command, ResponseCallback callback) {
        member.proposeInTerm(term, command, callback);
    }

    @Override
    public void linearizableRead(ReadTask task) {
        if (leaderless) {
            task.reject(EtcdError.TIMEOUT);
            return;
        }

        var late = missing.getAndSet(null);
        if (late == null) member.linearizableRead(task);
        else member.propose(late, outcome -> member.linearizableRead(task));
    }

    @Override
    public void changeMembers(MemberChange change, ResponseCallback callback) {
        member.changeMembers(change, callback);
    }

    @Override
    public void transferLeadership(long to, TransferReason reason, ResponseCallback callback) {
        member.transferLeadership(to, reason, callback);
    }

    @Override
    public MemoryBudgets memory() {
        return member.memory();
    }

    @Override
    public CompletionStage<MemberStatus> statusOf(long id) {
        return member.statusOf(id);
    }

    @Override
    public PeerConnections connections() {
        return member.connections();
    }

    @Override
    public int pendingProposals() {
        return member.pendingProposals();
    }

    @Override
    public StateView state() {
        return member.state();
    }

    @Override
    public long memberId() {
        return memberId;
    }

    @Override
    public long clusterId() {
        return member.clusterId();
    }

    @Override
    public DiskIdentity disk() {
        return member.disk();
    }

    @Override
    public ResponseHeader header(long revision) {
        return member.header(revision);
    }

    @Override
    public ActorRef<WatchHub.Command> watchHub() {
        return Objects.requireNonNullElse(watchHub, member.watchHub());
    }

    @Override
    public void forward(Message.Builder request, ResponseCallback callback) {
        var held = request instanceof LeaseKeepAliveRequest.Builder ? heldKeepAlives : null;
        if (held == null) member.forward(request, callback);
        else member.forward(request, outcome -> held.add(() -> callback.complete(outcome)));
    }

    @Override
    public void leases(ResponseCallback callback) {
        member.leases(callback);
    }

    @Override
    public Executor blockingExecutor() {
        return member.blockingExecutor();
    }

    @Override
    public CompletionStage<Done> afterFlush() {
        return member.afterFlush();
    }

    @Override
    public CompletionStage<Done> afterCompaction() {
        return member.afterCompaction();
    }

    /** Behaves like a replica that has run out of space. */
    void runOutOfSpace() {
        report(new Fitness(Set.of(Problem.FULL_HEAP), false, 0, 0));
    }

    @Override
    public ServiceStatus serviceStatus() {
        var status = fitness == null
                ? member.serviceStatus()
                : member.serviceStatus().withFitness(fitness);
        return member.state().store().isIndexReleased() ? status.withStoreFault(Problem.AWAITS_INSTALL) : status;
    }

    @Override
    public void onFitnessChanged(Runnable listener) {
        fitnessListener = listener;
    }

    @Override
    public MemberListener listener() {
        return member.listener();
    }

    @Override
    public PeerQueries queries() {
        return member.queries();
    }

    @Override
    public CompletionStage<Set<Long>> findMembersWithEntry(long index) {
        return member.findMembersWithEntry(index);
    }

    @Override
    public Voters voters() {
        return member.voters();
    }

    @Override
    public Reachability reachability() {
        return member.reachability();
    }
}
