package io.actd.actors.lease;

import com.google.protobuf.Message;
import io.actd.actors.api.MemberChange;
import io.actd.actors.api.MemberEvent.TransferReason;
import io.actd.actors.api.MemberListener;
import io.actd.actors.api.PeerConnections;
import io.actd.actors.api.RaftStatus;
import io.actd.actors.api.ReadTask;
import io.actd.actors.api.ResponseCallback;
import io.actd.actors.api.ServiceStatus;
import io.actd.actors.member.MemberApi;
import io.actd.actors.member.Voters;
import io.actd.actors.peer.PeerQueries;
import io.actd.actors.peer.Reachability;
import io.actd.actors.watch.WatchHub;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.identity.DiskIdentity;
import io.actd.persistence.identity.Incarnation;
import io.actd.persistence.testkit.MemoryBackend;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.Member;
import io.actd.protocol.api.RequestHeader;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.extension.MemberStatus;
import io.actd.protocol.membership.ClusterVersionSetRequest;
import io.actd.raft.Effect.RoleName;
import io.actd.raft.Entry;
import io.actd.raft.Payload;
import io.actd.statemachine.CommandPayload;
import io.actd.statemachine.StateMachine;
import io.actd.statemachine.StateView;
import io.actd.statemachine.cluster.ConfChanges;
import io.actd.statemachine.lease.LeaseChange;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;

/**
 * A member whose log is a list. It applies proposals to a real state machine immediately, unless the test holds or
 * rejects them.
 */
public final class SingleMemberLog implements MemberApi, AutoCloseable {
    private static final long MEMBER = 7;
    private static final long CLUSTER = 9;

    private final StateMachine machine;
    private final StateView state;
    private final PeerConnections connections = new PeerConnections(Clock.system(), Duration.ofSeconds(2));
    private final AtomicLong requestIds = new AtomicLong(100);
    private final List<InternalRaftRequest> proposed = new ArrayList<>();
    private final Deque<Runnable> heldProposals = new ArrayDeque<>();
    private final Deque<ReadTask> heldReads = new ArrayDeque<>();
    private volatile RaftStatus status = new RaftStatus(RoleName.FOLLOWER, 0, 1, 0, Long.MAX_VALUE, 0);
    private volatile Consumer<List<LeaseChange>> onChanges = changes -> {};
    private @Nullable EtcdError proposalError;
    private @Nullable EtcdError readError;
    private boolean holdProposals;
    private Predicate<ReadTask> holdRead = read -> false;
    private long index;
    private MemoryBudgets memory;
    private volatile Executor executor = Runnable::run;

    public SingleMemberLog() {
        this(new MemoryBackend());
    }

    public SingleMemberLog(MemoryBackend engine) {
        var failpoints = new Failpoints();
        var environment = new Environment(Clock.system(), noDisk(), new SplittableRandom(1), failpoints);
        memory = environment.memory();
        machine = StateMachine.open(
                new BufferedBackend(engine, failpoints), environment, StateMachine.Options.DEFAULTS, this::header);
        state = machine.view();
        index = state.appliedIndex();
    }

    public static Disk noDisk() {
        return (Disk) Proxy.newProxyInstance(
                SingleMemberLog.class.getClassLoader(), new Class<?>[] {Disk.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("readInParallel")) {
                        return InvocationHandler.invokeDefault(proxy, method, arguments);
                    }
                    throw new AssertionError("somebody used the disk: " + method);
                });
    }

    /** Sets the listener that gets the lease changes from the applier instead of the lessor. */
    void onChanges(Consumer<List<LeaseChange>> listener) {
        onChanges = listener;
    }

    public void lead(long term) {
        status = new RaftStatus(RoleName.LEADER, MEMBER, term, 0, Long.MAX_VALUE, 0);
    }

    /** Makes this member the leader while the next entry is committed but not applied yet. */
    void leadAhead(long term) {
        status = new RaftStatus(RoleName.LEADER, MEMBER, term, index + 1, Long.MAX_VALUE, 0);
    }

    public void follow(long leader, long term) {
        status = new RaftStatus(RoleName.FOLLOWER, leader, term, 0, Long.MAX_VALUE, 0);
    }

    public synchronized void rejectProposals(@Nullable EtcdError error) {
        proposalError = error;
    }

    synchronized void rejectReads(@Nullable EtcdError error) {
        readError = error;
    }

    synchronized void holdProposals() {
        holdProposals = true;
    }

    /** Applies one held proposal; false if there is none. */
    synchronized boolean applyHeld() {
        var held = heldProposals.poll();
        if (held != null) held.run();
        return held != null;
    }

    synchronized void releaseProposals() {
        holdProposals = false;
        while (applyHeld()) {}
    }

    synchronized int heldProposals() {
        return heldProposals.size();
    }

    synchronized void holdReads() {
        holdRead = read -> true;
    }

    /** Holds the reads that would wait for a backlog of writes that change no lease. */
    synchronized void holdReadsOfWholeStore() {
        holdRead = read -> read.leaseIds() == null;
    }

    synchronized int heldReads() {
        return heldReads.size();
    }

    synchronized void releaseReads() {
        holdRead = read -> false;
        for (var read = heldReads.poll(); read != null; read = heldReads.poll()) read.run();
    }

    /** The requests proposed since the last call. */
    public synchronized List<InternalRaftRequest> takeProposed() {
        var taken = List.copyOf(proposed);
        proposed.clear();
        return taken;
    }

    /** Makes everything applied so far durable in the backend. */
    synchronized void flush() {
        machine.flush();
    }

    /** Proposes a request like a client of this member, and waits for the outcome. */
    public synchronized Outcome run(InternalRaftRequest.Builder request) {
        return apply(
                CommandPayload.of(request.setHeader(RequestHeader.newBuilder().setID(nextRequestId()))
                        .build()));
    }

    void limitResponses(long bytes) {
        memory = memory.withLimit(MemoryBudgets.Budget.REPLIES, bytes);
    }

    void runBlockingTasksOn(Executor other) {
        executor = other;
    }

    /** Raises the cluster version to that of this build. */
    void enableAllFeatures() {
        var version = ClusterVersionSetRequest.newBuilder().setVer(ServerVersion.CURRENT.toString());
        run(InternalRaftRequest.newBuilder().setClusterVersionSet(version));
    }

    /** From now on this member and another one are the voters. */
    synchronized void addVoters() {
        for (long id : new long[] {MEMBER, MEMBER + 1}) {
            var voter = Member.newBuilder()
                    .setID(id)
                    .addPeerURLs("http://127.0.0.1:" + id)
                    .build();
            var change = Payload.of(ConfChanges.add(nextRequestId(), voter, 0));
            machine.apply(new Entry(1, ++index, Entry.Type.CONF_CHANGE, change));
        }
    }

    /** After {@link #addVoters}: from now on only the other member votes. */
    synchronized void removeItself() {
        var change = Payload.of(ConfChanges.remove(nextRequestId(), MEMBER));
        machine.apply(new Entry(1, ++index, Entry.Type.CONF_CHANGE, change));
    }

    private synchronized Outcome apply(CommandPayload command) {
        var applied = machine.apply(new Entry(1, ++index, Entry.Type.NORMAL, command));
        if (!applied.leaseChanges().isEmpty()) onChanges.accept(applied.leaseChanges());
        var outcome = applied.outcome();
        if (outcome == null) throw new AssertionError("no outcome for " + CommandPayload.decode(command));
        return outcome;
    }

    @Override
    public long nextRequestId() {
        return requestIds.incrementAndGet();
    }

    @Override
    public synchronized void propose(CommandPayload command, ResponseCallback callback) {
        proposed.add(CommandPayload.decode(command));
        if (proposalError != null) callback.complete(Outcome.failure(proposalError));
        else if (holdProposals) heldProposals.add(() -> callback.complete(apply(command)));
        else callback.complete(apply(command));
    }

    @Override
    public synchronized void proposeInTerm(long term, CommandPayload command, ResponseCallback callback) {
        if (status.isLeader() && status.term() == term) propose(command, callback);
        else callback.complete(Outcome.failure(EtcdError.LEADER_CHANGED));
    }

    @Override
    public synchronized void linearizableRead(ReadTask task) {
        if (readError != null) task.reject(readError);
        else if (holdRead.test(task)) heldReads.add(task);
        else task.run();
    }

    @Override
    public void changeMembers(MemberChange change, ResponseCallback callback) {
        throw new AssertionError("unexpected membership change: " + change);
    }

    @Override
    public void transferLeadership(long to, TransferReason reason, ResponseCallback callback) {
        throw new AssertionError("unexpected leadership transfer");
    }

    @Override
    public MemoryBudgets memory() {
        return memory;
    }

    @Override
    public CompletionStage<MemberStatus> statusOf(long id) {
        throw new UnsupportedOperationException();
    }

    @Override
    public PeerConnections connections() {
        return connections;
    }

    @Override
    public int pendingProposals() {
        return heldProposals();
    }

    @Override
    public ServiceStatus serviceStatus() {
        return ServiceStatus.INITIAL.asCaughtUp().withPhase(ServiceStatus.Phase.SERVING);
    }

    @Override
    public StateView state() {
        return state;
    }

    @Override
    public RaftStatus status() {
        return status;
    }

    @Override
    public long memberId() {
        return MEMBER;
    }

    @Override
    public long clusterId() {
        return CLUSTER;
    }

    @Override
    public DiskIdentity disk() {
        return new DiskIdentity(1, true, Incarnation.ofClusterId(CLUSTER));
    }

    @Override
    public ResponseHeader header(long revision) {
        return ResponseHeader.newBuilder()
                .setClusterId(CLUSTER)
                .setMemberId(MEMBER)
                .setRaftTerm(status.term())
                .setRevision(revision)
                .build();
    }

    @Override
    public ActorRef<WatchHub.Command> watchHub() {
        throw new AssertionError("no watches here");
    }

    @Override
    public void forward(Message.Builder request, ResponseCallback callback) {
        throw new AssertionError("unexpected request to the leader");
    }

    @Override
    public void leases(ResponseCallback callback) {
        throw new AssertionError("unexpected lease request");
    }

    @Override
    public Executor blockingExecutor() {
        return executor;
    }

    @Override
    public CompletionStage<Done> afterFlush() {
        return CompletableFuture.completedStage(Done.getInstance());
    }

    @Override
    public CompletionStage<Done> afterCompaction() {
        return CompletableFuture.completedStage(Done.getInstance());
    }

    @Override
    public void close() {
        machine.flush();
        machine.close();
    }

    @Override
    public MemberListener listener() {
        throw new UnsupportedOperationException();
    }

    @Override
    public PeerQueries queries() {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletionStage<Set<Long>> findMembersWithEntry(long index) {
        return CompletableFuture.completedStage(Set.of());
    }

    @Override
    public Voters voters() {
        return Voters.of(this, Voters.IGNORE_DELAYS);
    }

    @Override
    public Reachability reachability() {
        return Reachability.NONE;
    }
}
