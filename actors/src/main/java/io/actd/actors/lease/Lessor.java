package io.actd.actors.lease;

import io.actd.actors.api.MemberCounter;
import io.actd.actors.api.MemberMetrics;
import io.actd.actors.api.ProposalApi;
import io.actd.actors.api.ReadApi;
import io.actd.actors.api.ReadTask.Origin;
import io.actd.actors.api.ResponseCallback;
import io.actd.actors.supervision.AbstractTimerBehavior;
import io.actd.persistence.environment.Clock;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.statemachine.lease.LeaseChange;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.PreRestart;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;

/**
 * Renews leases, revokes expired ones and checkpoints their remaining TTL, on the leader. A lease lives for at least
 * its TTL after its grant or its last acknowledged keep-alive, even across leader changes. Only a committed command
 * removes a lease.
 *
 * <p>Senders: the applier sends {@link Changed}, the Raft role sends {@link Promoted} and {@link Demoted}, and the
 * member's facade and {@code LeaderForwarder} send client requests.
 *
 * <p>Limits: revocations in flight; checkpoints per tick; waiting requests, beyond which they fail with
 * {@link EtcdError#TOO_MANY_REQUESTS}. A follower only times the checkpoints. It rejects requests with
 * {@link EtcdError#NOT_LEADER}, and those that were waiting when it was deposed with {@link EtcdError#LEADER_CHANGED}.
 *
 * <p>On failure: restarted. Waiting requests fail. The leases are in the applied state, and their TTLs restart as after
 * a leader change.
 */
public final class Lessor extends AbstractTimerBehavior<Lessor.Command> {
    /** The dispatcher for the lessor, and for the actor that passes keep-alives to it. */
    public static final DispatcherSelector DISPATCHER = DispatcherSelector.fromConfig("actd.lease-dispatcher");

    /** Messages to the lessor. */
    public sealed interface Command {}

    /** The applier has applied these changes, in this order. */
    public record Changed(List<LeaseChange> changes) implements Command {}

    /** This member became leader: every lease gets its remaining TTL plus an election timeout (spec L-6). */
    public record Promoted(long term) implements Command {}

    /** This member is no longer the leader, and stops expiring leases (spec L-5). */
    public record Demoted() implements Command {}

    /** A request about one lease that only the leader can serve. */
    public sealed interface Request extends Command {
        /** Returns the ID of the lease, which need not exist. */
        long leaseId();

        /** Returns the callback that receives the response or the error. */
        ResponseCallback reply();

        /** Completes the request with this error. */
        default void reject(EtcdError error) {
            reply().complete(Outcome.failure(error));
        }
    }

    /** Renews a lease. The response is a {@code LeaseKeepAliveResponse} (spec L-10 to L-14). */
    public record KeepAlive(long leaseId, Origin origin, ResponseCallback reply) implements Request {}

    /** Reads a lease's TTL. The response is a {@code LeaseTimeToLiveResponse} (spec L-16). */
    public record TimeToLive(long leaseId, Origin origin, ResponseCallback reply) implements Request {}

    /** Lists all leases, on any member. The response is a {@code LeaseLeasesResponse} (spec L-17). */
    public record ListLeases(ResponseCallback reply) implements Command {}

    record Tick() implements Command {}

    /**
     * Reads the leader's {@link LeaseClock} between the ticks, so that a short delay of a tick is not taken for a
     * pause.
     */
    private record ReadClock() implements Command {}

    /** The result of {@link LessorLeadership#confirm}; {@code error} is null on success. */
    record LeadershipChecked(Object attempt, @Nullable EtcdError error) implements Command {}

    /**
     * The linearizable read for this keep-alive has completed; {@code error} is null on success.
     *
     * @param lease has the keep-alive among its {@link TrackedLease#renewals}; null if it was unknown or expired
     */
    record KeepAliveChecked(
            @Nullable TrackedLease lease,
            PendingKeepAlive keepAlive,
            @Nullable EtcdError error) implements Command {}

    /** The leader should record its timers for its successor, and then run {@code transfer}, which must not block. */
    public record HandOver(Runnable transfer) implements Command {}

    /** The linearizable read for this request has completed; {@code error} is null on success. */
    record TimeToLiveChecked(TimeToLive request, @Nullable EtcdError error) implements Command {}

    /** The proposal that clears this lease's checkpoint has completed. */
    record CheckpointCleared(TrackedLease lease, PendingKeepAlive keepAlive, Outcome outcome) implements Command {}

    record RevokeCompleted(TrackedLease lease, Outcome outcome) implements Command {}

    /** The list of leases was sent to the callers that waited for it. */
    record Listed() implements Command {}

    /** Maximum number of requests in each of the lessor's wait queues. */
    static final int MAX_WAITING = 10_000;

    private static final int CHECKPOINTS_PER_TICK = 500;
    private static final int CLOCK_READINGS_PER_TICK = 5;

    private final ReadApi member;
    private final Duration clockInterval;
    private final MemberMetrics metrics;
    private final LeaseProposer proposer;
    private final LessorLeadership leadership;
    private final LeaseRevoker revoker;
    private final LeaseRequestHandler requests;
    /** One list of all leases is built at a time, and the requests that arrive meanwhile share the next one. */
    private final List<ResponseCallback> awaitingList = new ArrayList<>();

    private boolean listing;

    /** Requests that wait for leadership to be confirmed, in order of arrival. */
    private final Deque<Request> parked = new ArrayDeque<>();

    /**
     * What the lessor uses of its member.
     *
     * @param log receives the revocations and checkpoints
     * @param member provides the applied leases, the Raft status and linearizable reads
     */
    public record Dependencies(
            ProposalApi log, ReadApi member, LessorSettings settings, Clock clock, MemberMetrics metrics) {}

    /** Creates the behavior, which should be restarted on failure. */
    public static Behavior<Command> create(Dependencies dependencies) {
        return setup((context, timers) -> new Lessor(context, timers, dependencies));
    }

    private Lessor(ActorContext<Command> context, TimerScheduler<Command> timers, Dependencies dependencies) {
        super(context, timers);
        this.member = dependencies.member();
        this.clockInterval = dependencies.settings().tick().dividedBy(CLOCK_READINGS_PER_TICK);
        this.metrics = dependencies.metrics();

        this.proposer = new LeaseProposer(dependencies.log(), member, context.getSelf());
        this.leadership = new LessorLeadership(member, proposer, dependencies.settings(), dependencies.clock());
        this.revoker = new LeaseRevoker(dependencies, leadership, proposer);
        this.requests = new LeaseRequestHandler(member, leadership, proposer, revoker, metrics);
        leadership.recover();
        // The delay is fixed, because after a process pause one tick is enough.
        timers.startTimerWithFixedDelay(new Tick(), dependencies.settings().tick());
    }

    @Override
    public Behavior<Command> onMessage(Command message) {
        try {
            switch (message) {
                case Changed changed -> changed.changes().forEach(this::onChange);
                case Promoted promoted -> onPromoted(promoted.term());
                case HandOver(var transfer) -> onHandOver(transfer);
                case Demoted demoted -> onDemoted();
                case KeepAlive request -> whenLeading(request, () -> requests.onKeepAlive(request));
                case TimeToLive request -> whenLeading(request, () -> requests.onTimeToLive(request));
                case ListLeases request -> onListLeases(request.reply());
                case Listed listed -> buildNextList();
                case Tick due -> onTick();
                case ReadClock due -> onReadClock();
                case LeadershipChecked checked -> onLeadershipChecked(checked);
                case KeepAliveChecked checked -> requests.onKeepAliveChecked(checked);
                case TimeToLiveChecked checked -> requests.onTimeToLiveChecked(checked);
                case CheckpointCleared cleared -> requests.onCheckpointCleared(cleared);
                case RevokeCompleted completed -> revoker.onRevokeCompleted(completed.lease(), completed.outcome());
            }
        } catch (RuntimeException e) {
            var callback = callbackOf(message);
            if (callback != null) callback.complete(Outcome.failure(EtcdError.STOPPED));
            throw e;
        }
        return this;
    }

    /** Returns the callback that only this message holds, and that an exception would leak; null if there is none. */
    private static @Nullable ResponseCallback callbackOf(Command message) {
        return switch (message) {
            case Request request -> request.reply();
            case ListLeases request -> request.reply();
            case KeepAliveChecked checked -> checked.keepAlive().reply();
            case TimeToLiveChecked checked -> checked.request().reply();
            case CheckpointCleared cleared -> cleared.keepAlive().reply();
            default -> null;
        };
    }

    @Override
    public Behavior<Command> onSignal(Signal signal) {
        if (!(signal instanceof PreRestart || signal instanceof PostStop)) return Behaviors.unhandled();
        rejectParked(EtcdError.STOPPED);
        awaitingList.forEach(callback -> callback.complete(Outcome.failure(EtcdError.STOPPED)));
        awaitingList.clear();
        revoker.drainWaiters().forEach(keepAlive -> keepAlive.request().reject(EtcdError.STOPPED));
        return this;
    }

    private void onChange(LeaseChange change) {
        switch (change) {
            case LeaseChange.Granted granted -> onGranted(granted);
            case LeaseChange.Checkpointed checkpointed -> leadership.onCheckpointed(checkpointed);
            case LeaseChange.Revoked revoked -> onRevoked(revoked.leaseId());
        }
    }

    private void onGranted(LeaseChange.Granted granted) {
        metrics.leaseGranted(granted.ttlSeconds());
        var leases = leadership.leases();
        if (leases == null) return;
        if (!requests.tracksLatestGrant(granted.leaseId())) {
            leases.grant(granted.leaseId(), granted.ttlSeconds(), granted.grantId(), leadership.nowMillis());
        }
        Objects.requireNonNull(leases.find(granted.leaseId())).clientHash = granted.clientHash();
    }

    private void onRevoked(long leaseId) {
        metrics.count(MemberCounter.LEASES_REVOKED, 1);
        if (!requests.tracksLatestGrant(leaseId)) revoker.onRevoked(leaseId);
    }

    private void onPromoted(long term) {
        if (leadership.term() == term) return;
        if (leadership.isLeader()) onDemoted();
        leadership.promote(term);
    }

    private void onHandOver(Runnable transfer) {
        var leases = leadership.leases();
        var overdue = leases == null
                ? List.<TrackedLease>of()
                : leases.checkpointOverdue(leadership.nowMillis(), CHECKPOINTS_PER_TICK);
        if (!overdue.isEmpty()) proposer.checkpoint(leadership.term(), overdue);
        transfer.run();
    }

    private void onDemoted() {
        requests.rejectRenewals();
        var waiters = revoker.drainWaiters();
        leadership.demote();
        waiters.forEach(keepAlive -> keepAlive.request().reject(EtcdError.LEADER_CHANGED));
        rejectParked(EtcdError.LEADER_CHANGED);
    }

    /** Runs the action now if leadership is confirmed; parks the request if the confirmation is pending. */
    private void whenLeading(Request request, Runnable action) {
        // The status shows leadership before Promoted arrives.
        if (!leadership.isLeader() && !member.status().isLeader()) {
            request.reject(EtcdError.NOT_LEADER);
            return;
        }
        leadership.detectStall();
        if (leadership.isConfirmed()) action.run();
        else if (parked.size() < MAX_WAITING) parked.add(request);
        else request.reject(EtcdError.TOO_MANY_REQUESTS);
    }

    private void onTick() {
        leadership.nowMillis(); // the clock takes a long time without a reading for a pause
        if (!leadership.isLeader()) {
            // The promotion that these requests waited for did not come.
            if (!member.status().isLeader()) rejectParked(EtcdError.LEADER_CHANGED);
            return;
        }
        if (!timers.isTimerActive(new ReadClock())) onReadClock();
        leadership.detectStall();
        if (leadership.isConfirmed()) expireAndCheckpoint();
        else leadership.confirm();
    }

    private void onReadClock() {
        leadership.nowMillis();
        var leases = leadership.leases();
        if (leases != null && !leases.all().isEmpty()) timers.startSingleTimer(new ReadClock(), clockInterval);
    }

    private void onLeadershipChecked(LeadershipChecked checked) {
        if (!leadership.complete(checked)) return;
        if (!leadership.isConfirmed()) {
            rejectParked(EtcdError.NOT_PRIMARY_LESSOR); // the next tick retries the confirmation
            return;
        }
        unpark(this::onMessage);
        // Leases that expired while leadership was in doubt need not wait for the next tick.
        if (leadership.isConfirmed()) expireAndCheckpoint();
    }

    private void expireAndCheckpoint() {
        var leases = Objects.requireNonNull(leadership.leases());
        revoker.revokeExpired(leases);
        var checkpoints = leases.pollCheckpoints(leadership.nowMillis(), CHECKPOINTS_PER_TICK); // spec L-7
        if (!checkpoints.isEmpty()) proposer.checkpoint(leadership.term(), checkpoints);
    }

    private void unpark(Consumer<Request> handler) {
        // One request at a time: if the handler throws, the rest are still parked and can be rejected.
        for (int left = parked.size(); left > 0 && !parked.isEmpty(); left--) handler.accept(parked.remove());
    }

    private void rejectParked(EtcdError error) {
        unpark(request -> request.reject(error));
    }

    private void onListLeases(ResponseCallback callback) {
        awaitingList.add(callback);
        if (!listing) buildNextList();
    }

    private void buildNextList() {
        listing = !awaitingList.isEmpty();
        if (!listing) return;
        var batch = new ArrayDeque<>(awaitingList);
        awaitingList.clear();
        var self = getContext().getSelf();
        var leases = leadership.leases();
        new LeaseListings(member).listLeases(leases == null ? null : leases.all(), outcome -> {
            try {
                // A completed call refers to its encoded response, which no memory budget counts once it is sent.
                while (!batch.isEmpty()) batch.remove().complete(outcome);
            } finally {
                self.tell(new Listed());
            }
        });
    }
}
