package io.actd.requests;

import com.google.common.base.Ticker;
import com.google.common.cache.CacheBuilder;
import io.actd.actors.api.Fitness;
import io.actd.actors.api.Problem;
import io.actd.actors.member.MemberApi;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.statemachine.operation.Operation.AuditKind;
import io.actd.statemachine.operation.Operation.Consistency;
import io.actd.statemachine.operation.Operation.Priority;
import io.actd.statemachine.operation.Operation.ServedBy;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Applies the member's {@link Fitness} to each call (ADR 26). Thread-safe.
 *
 * <ol>
 *   <li>A call that the member can serve is served, however slowly.
 *   <li>Any other call is refused in the way that makes its client try another member, as long as it has had no effect.
 *   <li>Without such a way or such a member, the call waits as it would in etcd, or fails if the store is unusable.
 * </ol>
 */
final class Failover {
    /** The only kind of error after which etcd's Go client repeats a write. The text must be exact. */
    static final String NO_CONNECTION = "there is no connection available";

    /** The Go client gives up after 100 attempts. With this pause they outlast the time that a call waits in etcd. */
    private static final long MIN_PAUSE_NANOS = 70_000_000;

    /** That client repeats a read even after a timeout, so its pauses grow to this, and its attempts last a minute. */
    private static final long MAX_PAUSE_NANOS = 800_000_000;

    /** A call that has come back this often, and for this long, has no other member to go to. */
    private static final int MIN_ATTEMPTS = 10;

    private static final long MIN_ATTEMPT_NANOS = 300_000_000;

    /** The streams of one connection look alike, and a client may need this long to move all of them. */
    private static final long MIN_STREAM_NANOS = 1_500_000_000;

    /** The attempts of one call have the same deadline, apart from their time on the network. */
    private static final long DEADLINE_PRECISION_NANOS = 200_000_000;

    private static final int MAX_REMEMBERED_CALLS = 4096;

    /** The attempts of a call are at most this far apart, except those of a read that pauses at several members. */
    private static final long MAX_INTERVAL_NANOS = 1_000_000_000;

    private record Attempts(long firstNanos, long lastNanos, int count) {
        Attempts plus(Attempts next, boolean isRead) {
            boolean sameCall = isRead || next.lastNanos - lastNanos <= MAX_INTERVAL_NANOS;
            return sameCall ? new Attempts(firstNanos, next.lastNanos, count + 1) : next;
        }
    }

    private final MemberApi member;

    /** If the peers are silent or one entry is being applied for this long, the member may soon refuse calls. */
    private final long suspectNanos;

    private final long maxQueuedNanos;

    /** The endless streams, and the calls that wait. Their order keeps a simulation repeatable. */
    private final Set<Call> open = Collections.synchronizedSet(new LinkedHashSet<>());

    /** The calls of Go clients that were just refused, by a hash of their connection, request and deadline. */
    private final Map<Integer, Attempts> refused;

    Failover(MemberApi member, Duration electionTimeout) {
        this.member = member;
        this.suspectNanos = electionTimeout.toNanos() / 3;
        this.maxQueuedNanos = 2 * electionTimeout.toNanos();
        // This cache evicts the oldest call. A full one of Caffeine would decline new calls, and never count them.
        this.refused = CacheBuilder.newBuilder()
                .maximumSize(MAX_REMEMBERED_CALLS)
                .expireAfterAccess(Duration.ofSeconds(5))
                .ticker(new Ticker() {
                    @Override
                    public long read() {
                        return member.state().current().clock().nanoTime();
                    }
                })
                .<Integer, Attempts>build()
                .asMap();
        member.onFitnessChanged(() -> openCalls().forEach(this::checkOpen));
    }

    /** Checks a call that has just arrived. One that gets a pause is left for a later {@link #check}. */
    void checkNew(Call call) {
        var obstacle = obstacle(call);
        if (obstacle != null && call.caller().type() == ClientType.ETCD_GO) {
            long deadline = call.caller().deadlineNanos() / DEADLINE_PRECISION_NANOS;
            boolean isRead = !call.isWrite() && !call.observers().isStream();
            var attempts = refused.merge(
                    Objects.hash(call.caller().connection(), call.operation().request(), deadline),
                    new Attempts(call.nanoTime(), call.nanoTime(), 1),
                    (earlier, next) -> earlier.plus(next, isRead));
            long elapsedNanos = call.nanoTime() - attempts.firstNanos();
            call.keepsReturning = attempts.count() > MIN_ATTEMPTS
                    && elapsedNanos > (call.isLongLived() ? MIN_STREAM_NANOS : MIN_ATTEMPT_NANOS);
            if (call.keepsReturning && !mayStay(call)) {
                call.pauseNanos = Math.clamp(isRead ? elapsedNanos / 10 : 0, MIN_PAUSE_NANOS, MAX_PAUSE_NANOS);
            }
            if (!call.keepsReturning && moves(call, obstacle)) refuse(call, obstacle);
        }
        if (obstacle == null && isTooLate(call) && moves(call, Problem.FAR_BEHIND)) refuse(call, Problem.FAR_BEHIND);
        if (!call.hasEnded()) check(call, () -> true);
    }

    /** Returns whether a degraded member gets more calls than it can serve, so that this one has queued for long. */
    private boolean isTooLate(Call call) {
        return call.caller().origin().queuedNanos() > maxQueuedNanos
                && !call.policy().priority().isPrivileged()
                && !call.isLongLived()
                && fitness().find(Problem::isSlowness) != null;
    }

    /** Returns whether the call is accepted if it keeps returning. Keep-alives must never stay at the wrong member. */
    private static boolean mayStay(Call call) {
        return call.observers().isStream() && call.policy().consistency() != Consistency.LEADER;
    }

    /** Checks the call now and whenever the fitness changes, until it is removed. */
    void add(Call call) {
        open.add(call);
        checkOpen(call);
    }

    /** Stops checking a call. Returns false if the call has been refused, and so must not take effect. */
    boolean remove(Call call) {
        return open.remove(call);
    }

    List<Call> openCalls() {
        return List.copyOf(open);
    }

    /** Returns whether a command could get stuck if it was proposed now, after which it could not be refused. */
    boolean mayGetStuck() {
        var raft = member.status();
        if (!raft.hasLeader() || member.state().appliedTerm() < raft.term()) return true;
        var fitness = fitness();
        return fitness.othersMayServe()
                && (fitness.has(Problem.HUNG)
                        || member.state().applyingNanos() > suspectNanos
                        || member.connections().nanosSinceRaftMessage() > suspectNanos);
    }

    /**
     * Ends an open call that this member can no longer serve. A voter's open calls continue after it has installed a
     * snapshot.
     */
    private void checkOpen(Call call) {
        if (call.keepsReturning && obstacle(call) == null) call.keepsReturning = false;
        if (member.serviceStatus().storeFault() != Problem.AWAITS_INSTALL || member.isReplica()) {
            check(call, () -> remove(call));
        }
    }

    /** Ends a call that this member cannot serve, provided that {@code claim} then returns true. */
    void check(Call call, BooleanSupplier claim) {
        if (call.pauseNanos > 0) return;
        var obstacle = obstacle(call);
        boolean lacksLeader = call.caller().requireLeader() && !member.status().hasLeader() && isElectionOverdue(call);
        boolean ends = lacksLeader || (obstacle != null && (moves(call, obstacle) || isStoreUnusable(obstacle)));
        if (!ends || !claim.getAsBoolean()) return;
        if (lacksLeader) call.fail(EtcdError.NO_LEADER);
        else refuse(call, Objects.requireNonNull(obstacle));
    }

    /** Returns whether a call that requires a leader has waited long enough for one (spec MD-2, W-29). */
    private boolean isElectionOverdue(Call call) {
        var fitness = fitness();
        // The Go client logs in before it resumes a stream, and ends that stream if the login fails.
        if (call.isLongLived() || (call.keepsReturning && call.policy().audit() == AuditKind.AUTH)) {
            return fitness.leaderlessTimeouts() == Fitness.MAX_LEADERLESS_TIMEOUTS;
        }
        return call.policy().priority() == Priority.STATUS // it only asks whether there is a leader
                || fitness.leaderlessTimeouts() > 0
                || (fitness.has(Problem.CUT_OFF) && call.caller().type() != ClientType.ETCD_GO);
    }

    /** Ends a call that has had no effect, because of a problem that has an error. */
    void refuse(Call call, Problem obstacle) {
        var error = Objects.requireNonNull(obstacle.error());
        var type = moves(call, obstacle) ? call.caller().type() : ClientType.OTHER;
        var lifetime = call.caller().origin().lifetime();
        if (lifetime != null) lifetime.onRefused().accept(type);
        call.fail(new RpcException(
                type == ClientType.ETCD_GO
                        ? new GrpcStatus(GrpcStatus.UNAVAILABLE, NO_CONNECTION, 0, error.text(), null)
                        : GrpcStatus.of(error)));
    }

    /** Throws {@link RequestException} if the call needs a store that has become unusable. */
    void requireStore(Call call) {
        var obstacle = obstacle(call);
        if (obstacle != null && isStoreUnusable(obstacle)) RequestException.throwIfError(obstacle.error());
    }

    private Fitness fitness() {
        return member.serviceStatus().fitness();
    }

    private static boolean isStoreUnusable(Problem obstacle) {
        return obstacle != Problem.CUT_OFF && !obstacle.isSlowness();
    }

    /** Returns the problem for which this member cannot serve the call, or null. */
    private @Nullable Problem obstacle(Call call) {
        var status = member.serviceStatus();
        if (status.storeFault() == null && status.fitness().problems().isEmpty()) return null;
        var policy = call.policy();
        if (policy.priority() == Priority.STATUS || policy.servedBy() == ServedBy.ALL_WITHOUT_QUORUM) return null;
        // The leader does not know the caller of a forwarded request, so this member must be able to authorize it.
        boolean authorizes = !member.state().auth().enabled()
                || (status.storeFault() == null
                        && !call.processor().authenticator.isTokenAhead(call.caller()));
        boolean forwarded = policy.consistency() == Consistency.LEADER && authorizes;
        if (status.storeFault() != null && !forwarded) return status.storeFault();

        return status.fitness().find(problem -> switch (problem) {
            case FULL_DISK, FULL_HEAP -> needsLog(call) || policy.audit() != AuditKind.ADMIN;
            // The member still follows the leader, so an operator's command is worth an attempt.
            case NO_ROOM_FOR_SNAPSHOT, LOW_HEAP, QUOTA ->
                !forwarded && call.flow().priority() != Priority.ADMIN && policy.audit() != AuditKind.ADMIN;
            case CUT_OFF -> needsLog(call) && !member.status().hasLeader();
            case FAR_BEHIND, STALLED -> !forwarded && needsLog(call);
            default -> false;
        });
    }

    /**
     * Returns whether the call can be served only while this member follows the log. The request of a finite stream is
     * not known before it runs as a nested call.
     */
    private static boolean needsLog(Call call) {
        boolean known = call.isNested() || !call.observers().isStream();
        return call.isWrite()
                || call.isLongLived()
                || (known && call.policy().consistency() != Consistency.SERIALIZABLE);
    }

    /** Returns whether the client would take this call to another member, and be better off there. */
    private boolean moves(Call call, Problem obstacle) {
        if (!fitness().othersMayServe() || call.isBlocking()) return false;
        if (isStoreUnusable(obstacle)) return true;
        // Clients resume watches and keep-alives, but not the observation of an election.
        if (call.isLongLived() && call.policy().audit() == AuditKind.LOCK) return false;
        return switch (call.caller().type()) {
            case ETCD_GO -> !call.keepsReturning || !mayStay(call);
            case ACTD, GRPC_JAVA -> true;
            // It may know no other member, so it keeps its watches, and waits for a store that may recover in time.
            case JSON -> obstacle != Problem.STALLED && (call.isWrite() || !call.isLongLived());
            case OTHER -> false;
        };
    }
}
