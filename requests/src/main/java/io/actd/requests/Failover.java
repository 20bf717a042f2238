package io.actd.requests;

import static java.util.Objects.requireNonNull;

import io.actd.actors.api.Fitness;
import io.actd.actors.api.Problem;
import io.actd.actors.health.FitnessPolicy;
import io.actd.actors.member.MemberApi;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.requests.FailoverPolicy.Kind;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Operation.Consistency;
import io.actd.statemachine.operation.Operation.Priority;
import io.actd.statemachine.operation.Operation.ServedBy;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.apache.pekko.Done;
import org.jspecify.annotations.Nullable;

/**
 * Describes each call to the {@link FailoverPolicy}, and carries out its decision (ADR 26). A call is checked when it
 * arrives. One that waits is checked again whenever the member's {@link Fitness} changes. Thread-safe.
 */
final class Failover {
    /** The only kind of error after which etcd's Go client repeats a write. The text must be exact. */
    static final String NO_CONNECTION = "there is no connection available";

    /** The Go client gives up after 100 attempts. With this delay they outlast the time that a write waits in etcd. */
    private static final Duration WRITE_DELAY = Duration.ofMillis(80);

    /** In etcd, a watch never times out, and that client repeats a read even after a timeout. */
    private static final Duration READ_DELAY = Duration.ofSeconds(1);

    /**
     * A time in which a call is not checked.
     *
     * @param pauses whether the call waits meanwhile
     * @param end completes after a delay, or earlier if the fitness changes
     */
    record Postponement(boolean pauses, CompletableFuture<Done> end) {}

    private final MemberApi member;

    /** If the peers are silent or one entry is being applied for this long, the member may soon refuse calls. */
    private final long suspectNanos;

    private final long maxQueuedNanos;
    private final long flapMemoryNanos;

    /** The endless streams, and the calls that wait. Their order keeps a simulation repeatable. */
    private final Set<Call> open = Collections.synchronizedSet(new LinkedHashSet<>());

    private final Set<Postponement> postponements = Collections.synchronizedSet(new LinkedHashSet<>());
    private final AttemptCounter attempts;

    Failover(MemberApi member, Duration electionTimeout) {
        this.member = member;
        this.suspectNanos = electionTimeout.toNanos() / 3;
        this.maxQueuedNanos = 2 * electionTimeout.toNanos();
        this.flapMemoryNanos = FitnessPolicy.FLAP_MEMORY * electionTimeout.toNanos();
        this.attempts =
                new AttemptCounter(() -> member.state().current().clock().nanoTime(), READ_DELAY.multipliedBy(2));
        member.onFitnessChanged(() -> {
            List.copyOf(postponements)
                    .forEach(postponement -> postponement.end().complete(Done.getInstance()));
            openCalls().forEach(this::checkOpen);
        });
    }

    /** Checks a call that has just arrived. If it gets a pause, the caller must {@link #check} it after that. */
    void checkNew(Call call) {
        var caller = call.caller();
        var obstacle = obstacle(call);
        boolean keepsReturning = obstacle != null
                && caller.type() == ClientType.ETCD_GO
                && attempts.record(caller.connection(), call.operation().request(), caller.deadlineNanos());
        apply(call, obstacle == null && isTooLate(call) ? Problem.FAR_BEHIND : obstacle, keepsReturning, () -> true);
    }

    /** Returns whether a degraded member gets more calls than it can serve, so that this one has queued for long. */
    private boolean isTooLate(Call call) {
        return call.caller().origin().queuedNanos() > maxQueuedNanos
                && !call.policy().priority().isPrivileged()
                && !call.isLongLived()
                && fitness().find(Problem::isSlowness) != null;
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
        var peers = member.connections();
        return fitness.othersMayServe()
                && (fitness.has(Problem.HUNG)
                        || member.state().applyingNanos() > suspectNanos
                        || peers.nanosSinceRaftMessage() > suspectNanos
                        || peers.unheardNanos(raft.leader()) > suspectNanos
                        || peers.nanosSinceRaftResumed() < flapMemoryNanos);
    }

    /**
     * Ends an open call that this member can no longer serve. A voter's open calls continue after it has installed a
     * snapshot.
     */
    private void checkOpen(Call call) {
        if (member.serviceStatus().storeFault() != Problem.AWAITS_INSTALL || member.isReplica()) {
            check(call, () -> remove(call));
        }
    }

    /** Ends a call that this member cannot serve, provided that {@code claim} then returns true. */
    void check(Call call, BooleanSupplier claim) {
        var postponement = call.postponement;
        if (postponement == null || postponement.end().isDone()) apply(call, obstacle(call), false, claim);
    }

    /** Ends a read that has found the store to be corrupt. */
    void onCorruptStore(Call call) {
        apply(call, Problem.CORRUPT, false, () -> true);
    }

    private void apply(Call call, @Nullable Problem obstacle, boolean keepsReturning, BooleanSupplier claim) {
        var caller = call.caller();
        if (obstacle == null && !caller.requireLeader()) return;
        var action = FailoverPolicy.decide(
                new FailoverPolicy.Client(caller.type(), caller.requireLeader(), keepsReturning),
                kind(call),
                new FailoverPolicy.Situation(obstacle, member.status().hasLeader(), fitness()));
        switch (action) {
            case SERVE -> {}
            case SERVE_BRIEFLY -> checkLater(call);
            case PAUSE -> postpone(call, true);
            case REFUSE_IF_RESUMABLE -> {
                requireNonNull(call.drain()).start(true, () -> refuse(call, errorOf(obstacle)));
                checkLater(call); // the watch that keeps the stream here may be cancelled
            }
            case REFUSE -> {
                if (claim.getAsBoolean()) refuse(call, errorOf(obstacle));
            }
            case FAIL -> {
                if (claim.getAsBoolean()) call.fail(errorOf(obstacle));
            }
            case NO_LEADER -> {
                if (claim.getAsBoolean()) call.fail(EtcdError.NO_LEADER);
            }
        }
    }

    private static EtcdError errorOf(@Nullable Problem obstacle) {
        return requireNonNull(requireNonNull(obstacle).error());
    }

    private void checkLater(Call call) {
        postpone(call, false).thenRun(() -> {
            if (!call.hasEnded()) checkOpen(call);
        });
    }

    private CompletableFuture<Done> postpone(Call call, boolean pauses) {
        var postponement = new Postponement(pauses, call.processor().delay(call.isWrite() ? WRITE_DELAY : READ_DELAY));
        call.postponement = postponement;
        postponements.add(postponement);
        postponement.end().thenRun(() -> postponements.remove(postponement));
        return postponement.end();
    }

    private static void refuse(Call call, EtcdError error) {
        var type = call.caller().type();
        var lifetime = call.caller().origin().lifetime();
        if (lifetime != null) lifetime.onRefused().accept(type);
        call.fail(new RpcException(
                type == ClientType.ETCD_GO
                        ? new GrpcStatus(GrpcStatus.UNAVAILABLE, NO_CONNECTION, 0, error.text(), null)
                        : GrpcStatus.of(error)));
    }

    private static Kind kind(Call call) {
        if (call.isBlocking()) return Kind.LOCK_WAIT;
        if (call.isLongLived()) {
            if (call.isWrite()) return Kind.KEEP_ALIVE;
            if (call.policy().kind() == Operation.Kind.LOCK) return Kind.OBSERVE;
            return call.drain() == null ? Kind.NEW_WATCH : Kind.OPEN_WATCH;
        }
        if (call.policy().priority() == Priority.STATUS) return Kind.STATUS;
        if (call.policy().kind() == Operation.Kind.LOGIN) return Kind.LOGIN;
        return call.isWrite() ? Kind.WRITE : Kind.READ;
    }

    /** Throws {@link RequestException} if the call needs a store that has become unusable. */
    void requireStore(Call call) {
        var obstacle = obstacle(call);
        if (obstacle != null && FailoverPolicy.isStoreUnusable(obstacle)) throw new RequestException(errorOf(obstacle));
    }

    private Fitness fitness() {
        return member.serviceStatus().fitness();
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

        boolean hasJustFoundLeader =
                status.fitness().has(Problem.NO_LEADER) && member.status().hasLeader();
        return status.fitness().find(problem -> switch (problem) {
            case FULL_DISK, FULL_HEAP -> needsLog(call) || !policy.kind().isOperatorRequest();
            // The member still follows the leader, so an operator's command is worth an attempt.
            case NO_ROOM_FOR_SNAPSHOT, LOW_HEAP, QUOTA ->
                !forwarded
                        && call.flow().priority() != Priority.ADMIN
                        && !policy.kind().isOperatorRequest();
            case CUT_OFF -> needsLog(call) && !hasJustFoundLeader;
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
}
