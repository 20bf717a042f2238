package io.actd.actors;

import com.google.protobuf.Message;
import io.actd.actors.api.Ask;
import io.actd.actors.api.MemberChange;
import io.actd.actors.api.MemberEvent;
import io.actd.actors.api.MemberEvent.TransferReason;
import io.actd.actors.api.MemberListener;
import io.actd.actors.api.PeerConnections;
import io.actd.actors.api.RaftStatus;
import io.actd.actors.api.ReadTask;
import io.actd.actors.api.ResponseCallback;
import io.actd.actors.api.ServiceStatus;
import io.actd.actors.applier.Applier;
import io.actd.actors.applier.PendingResponses;
import io.actd.actors.applier.StoreFault;
import io.actd.actors.applier.StoreFlusher;
import io.actd.actors.cluster.ReconfigurationChecks;
import io.actd.actors.dispatch.EventLoop;
import io.actd.actors.forwarding.LeaderForwarder;
import io.actd.actors.lease.Lessor;
import io.actd.actors.member.MemberApi;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.member.MemberDependencies;
import io.actd.actors.member.Voters;
import io.actd.actors.peer.PeerAddress;
import io.actd.actors.peer.PeerQueries;
import io.actd.actors.peer.Reachability;
import io.actd.actors.raft.RaftNode;
import io.actd.actors.watch.WatchHub;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.identity.DiskIdentity;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.MemberPromoteRequest;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.extension.MemberStatus;
import io.actd.statemachine.CommandPayload;
import io.actd.statemachine.StateView;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.Scheduler;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.japi.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link MemberApi}: bounds the requests that enter the actors' mailboxes, and exposes the state that can be
 * read without an actor.
 */
final class MemberFacade implements MemberApi {

    private static final int MAX_WAITING_READS = 65_536;

    /** Maximum number of proposals waiting to be applied; further commands are rejected (see also spec OP-90). */
    private static final int MAX_PENDING_RESPONSES = 65_536;

    /** A peer counts as disconnected after this many election timeouts without a message. */
    private static final int DISCONNECT_ELECTION_TIMEOUTS = 2;

    /** Approximate memory usage of a pending membership change or leadership transfer. */
    private static final int CONTROL_REQUEST_BYTES = 1024;

    /** The callers have deadlines of their own, and a compaction of a large store takes long. */
    private static final Duration ASK_TIMEOUT = Duration.ofDays(1);

    private final long memberId;
    private final Clock clock;
    private final MemoryBudgets memory;
    private final RequestIdGenerator requestIds;
    final PendingResponses pending;
    final StoreFault storeFault = new StoreFault();
    private final Executor blockingExecutor;

    private final PeerConnections connections;
    private final MemberListener listener;
    private final @Nullable ReconfigurationChecks checks;
    private final MemberConfig config;
    private final ActorRef<Member.Command> member;
    private final Scheduler scheduler;

    /** Reads what the {@link Member} has published, which never has a fault of the store. */
    private final Supplier<ServiceStatus> published;

    private final List<Runnable> fitnessListeners = new CopyOnWriteArrayList<>();
    /** The reads that have neither run nor failed, in whichever queue or mailbox they wait. */
    private final Map<Long, ReadTask> waitingReads = new ConcurrentHashMap<>();

    private final AtomicLong lastReadId = new AtomicLong();
    private volatile RaftStatus status = RaftStatus.STARTING;

    private volatile @Nullable MemberFiles files;
    private volatile @Nullable RequestActors actors;
    private volatile Reachability reachability = Reachability.NONE;

    private volatile boolean closed;

    MemberFacade(
            MemberConfig config,
            MemberDependencies dependencies,
            ActorContext<Member.Command> context,
            Supplier<ServiceStatus> published) {
        this.member = context.getSelf();
        this.scheduler = context.getSystem().scheduler();
        this.published = published;
        var environment = dependencies.environment();
        this.memberId = config.self().getID();
        this.clock = environment.clock();
        this.memory = environment.memory();
        this.connections =
                new PeerConnections(clock, config.electionTimeout().multipliedBy(DISCONNECT_ELECTION_TIMEOUTS));
        this.listener = dependencies.listener();
        this.checks = config.reconfiguration().strict() ? new ReconfigurationChecks(memberId, connections) : null;
        this.config = config;
        this.requestIds = new RequestIdGenerator(memberId, environment.clock().epochMillis());
        this.pending = new PendingResponses(MAX_PENDING_RESPONSES, memory);
        this.blockingExecutor =
                context.getSystem().dispatchers().lookup(DispatcherSelector.fromConfig("actd.reads-dispatcher"));
    }

    /** Publishes the applied state; the actors that read it may start afterwards. */
    void open(MemberFiles opened) {
        files = opened;
    }

    /** Publishes the actors; client requests may arrive afterwards. */
    void attach(RequestActors started) {
        actors = started;
    }

    void publish(RaftStatus now) {
        status = now;
    }

    void publish(Reachability now) {
        reachability = now;
    }

    @Override
    public Reachability reachability() {
        return reachability;
    }

    @Override
    public ServiceStatus serviceStatus() {
        var fault = storeFault.of(state());
        return fault == null ? published.get() : published.get().withStoreFault(fault);
    }

    void notifyFitnessListeners() {
        fitnessListeners.forEach(Runnable::run);
    }

    @Override
    public void watch(ActorRef<?> actor) {
        member.tell(new Member.Watch(actor));
    }

    @Override
    public void introduce(PeerAddress found) {
        actors().peerList().onFound(found);
    }

    @Override
    public void onFitnessChanged(Runnable listener) {
        fitnessListeners.add(listener);
    }

    /** Fails the pending proposals and reads, and all later ones, with {@link EtcdError#STOPPED}. */
    void close() {
        closed = true;
        pending.rejectAll(EtcdError.STOPPED);
        waitingReads.forEach((id, task) -> {
            if (waitingReads.remove(id) != null) task.reject(EtcdError.STOPPED);
        });
    }

    private RequestActors actors() {
        return Objects.requireNonNull(actors, "the member is not open yet");
    }

    @Override
    public long nextRequestId() {
        return requestIds.next();
    }

    @Override
    public void propose(CommandPayload command, ResponseCallback callback) {
        submit(command, callback, new RaftNode.Propose(command), command);
    }

    @Override
    public void proposeInTerm(long term, CommandPayload command, ResponseCallback callback) {
        submit(command, callback, new RaftNode.ProposeInTerm(term, command), null);
    }

    /**
     * Passes a proposal to the Raft node, or fails it if the cluster does not allow its feature.
     *
     * @param retryable the command if it may be proposed again; null if only this attempt may append it
     */
    private void submit(
            CommandPayload command,
            ResponseCallback callback,
            RaftNode.Command proposal,
            @Nullable CommandPayload retryable) {
        if (closed || state().members().allows(command.feature())) {
            submit(command.requestId(), command.heldBytes(), callback, proposal, retryable);
        } else {
            callback.complete(Outcome.failure(EtcdError.NOT_CAPABLE));
        }
    }

    private void submit(
            long requestId,
            long heldBytes,
            ResponseCallback callback,
            RaftNode.Command request,
            @Nullable CommandPayload retryable) {
        if (closed) {
            callback.complete(Outcome.failure(EtcdError.STOPPED));
        } else if (pending.add(requestId, callback, clock.nanoTime(), heldBytes, retryable)) {
            actors().raftNode().tell(request);
            // If the facade was closed concurrently, no actor would complete the request that was just added.
            if (closed) pending.rejectAll(EtcdError.STOPPED);
        } else {
            callback.complete(Outcome.failure(EtcdError.TOO_MANY_REQUESTS));
        }
    }

    @Override
    public void changeMembers(MemberChange change, ResponseCallback callback) {
        // Only the leader checks and decides a promotion (spec M-10).
        if (change instanceof MemberChange.Promote promote) {
            forward(MemberPromoteRequest.newBuilder().setID(promote.memberId()), callback);
        } else {
            proposeChange(change, callback);
        }
    }

    @Override
    public void leases(ResponseCallback callback) {
        actors().lessor().tell(new Lessor.ListLeases(callback));
    }

    @Override
    public void forward(Message.Builder request, ResponseCallback callback) {
        actors().forwarder().tell(new LeaderForwarder.Forward(request.build(), callback));
    }

    /** Checks a change on this member, and proposes it. Only the leader may do this with a promotion. */
    void proposeChange(MemberChange change, ResponseCallback callback) {
        var error =
                checks == null ? null : checks.check(change, state().members().all());
        if (error != null) callback.complete(Outcome.failure(error));
        else submitControlRequest(callback, requestId -> new RaftNode.ChangeMembers(change, requestId));
    }

    @Override
    public void transferLeadership(long to, TransferReason reason, ResponseCallback callback) {
        listener.onEvent(new MemberEvent.TransferStarted(reason));
        Runnable transfer =
                () -> submitControlRequest(callback, requestId -> new RaftNode.TransferLeadership(to, requestId));
        // The clients that know only a stopping member need the whole TTL, which its successor then gives them.
        if (closed || reason == TransferReason.SHUTDOWN) transfer.run();
        else actors().lessor().tell(new Lessor.HandOver(transfer));
    }

    @Override
    public CompletionStage<Set<Long>> findMembersWithEntry(long index) {
        return ask(actors().raftNode(), replyTo -> new RaftNode.FindMembersWithEntry(index, replyTo));
    }

    /**
     * Asks an actor, and turns a failure into {@link EtcdError#STOPPED}. Pekko reports an actor that has already
     * terminated as a timeout.
     */
    private <M, R> CompletionStage<R> ask(ActorRef<M> actor, Function<ActorRef<R>, M> request) {
        return Ask.ask(actor, request, ASK_TIMEOUT, scheduler).exceptionally(timeout -> {
            throw new RequestException(EtcdError.STOPPED);
        });
    }

    /** Submits a rare request that is not a command. It counts toward the pending responses. */
    private void submitControlRequest(ResponseCallback callback, LongFunction<RaftNode.Command> command) {
        long requestId = nextRequestId();
        submit(requestId, CONTROL_REQUEST_BYTES, callback, command.apply(requestId), null);
    }

    @Override
    public void linearizableRead(ReadTask task) {
        var loop = task.eventLoop();
        if (loop != null && loop.isCurrent().getAsBoolean() && isCurrentAsLoneVoter()) {
            task.run();
            return;
        }
        if (waitingReads.size() >= MAX_WAITING_READS) {
            task.reject(EtcdError.TOO_MANY_REQUESTS);
            return;
        }
        long id = lastReadId.incrementAndGet();
        var read = new AdmittedRead(waitingReads, id, task.leaseIds(), task.origin(), task.eventLoop());
        waitingReads.put(id, task); // before the check, so that a concurrent close cannot miss it
        if (closed) read.reject(EtcdError.STOPPED);
        else actors().raftNode().tell(new RaftNode.Read(read, clock.nanoTime()));
    }

    /**
     * Returns whether this member has applied all that is committed, and knows that without Raft. Nobody else can
     * commit while it is the only voter, and it publishes its commit index before any peer learns of it.
     */
    private boolean isCurrentAsLoneVoter() {
        var raft = status;
        var state = state();
        return raft.isLeader()
                && state.appliedTerm() == raft.term()
                && state.appliedIndex() >= raft.commitIndex()
                && state.membership().isLoneVoter(memberId)
                && raft.equals(status)
                && !closed;
    }

    /**
     * Completes a waiting read, unless {@link #close} has. It has only the ID of the task, because a batch refers to
     * this object until its last read has run, and must not keep the responses in memory.
     */
    private record AdmittedRead(
            Map<Long, ReadTask> waiting,
            long id,
            @Nullable List<Long> leaseIds,
            Origin origin,
            @Nullable EventLoop eventLoop)
            implements ReadTask {
        @Override
        public void run() {
            var task = waiting.remove(id);
            if (task != null) task.run();
        }

        @Override
        public void reject(EtcdError error) {
            var task = waiting.remove(id);
            if (task != null) task.reject(error);
        }
    }

    @Override
    public StateView state() {
        return Objects.requireNonNull(files, "the member is not open yet")
                .machine()
                .view();
    }

    @Override
    public RaftStatus status() {
        return status;
    }

    @Override
    public CompletionStage<MemberStatus> statusOf(long id) {
        return actors().statuses().statusOf(id);
    }

    @Override
    public PeerConnections connections() {
        return connections;
    }

    @Override
    public Voters voters() {
        return Voters.of(this, config.avoidsSlowMembers() ? config.electionTimeout() : Voters.IGNORE_DELAYS);
    }

    @Override
    public int pendingProposals() {
        return pending.size();
    }

    @Override
    public long memberId() {
        return memberId;
    }

    @Override
    public long clusterId() {
        return config.clusterId();
    }

    @Override
    public DiskIdentity disk() {
        return Objects.requireNonNull(files, "the member is not open yet").disk();
    }

    @Override
    public ResponseHeader header(long revision) {
        return ResponseHeader.newBuilder()
                .setClusterId(clusterId())
                .setMemberId(memberId)
                .setRevision(revision)
                .setRaftTerm(status.term())
                .build();
    }

    @Override
    public ActorRef<WatchHub.Command> watchHub() {
        return actors().watchHub();
    }

    @Override
    public MemoryBudgets memory() {
        return memory;
    }

    @Override
    public Executor blockingExecutor() {
        return blockingExecutor;
    }

    @Override
    public CompletionStage<Done> afterCompaction() {
        return ask(actors().flusher(), StoreFlusher.AfterCompaction::new);
    }

    @Override
    public CompletionStage<Done> afterFlush() {
        long index = state().appliedIndex();
        actors().raftNode().tell(new RaftNode.ToApplier(new Applier.FlushDue()));
        return ask(actors().flusher(), replyTo -> new StoreFlusher.AfterFlush(index, replyTo));
    }

    @Override
    public MemberListener listener() {
        return listener;
    }

    @Override
    public PeerQueries queries() {
        return actors().queries();
    }
}
