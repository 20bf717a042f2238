package io.actd.requests;

import io.actd.actors.api.Fitness;
import io.actd.actors.api.Problem;
import java.util.EnumSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides what happens to a call, as a pure function of its client, its kind and the member's problem (ADR 26).
 * {@code FailoverPolicyTest} is the decision table.
 *
 * <ol>
 *   <li>A call that the member can serve is served, however slowly.
 *   <li>Any other call is refused if its client then tries another member, and loses nothing by that.
 *   <li>Otherwise the call waits as it would in etcd, or fails if the store is unusable.
 * </ol>
 */
final class FailoverPolicy {
    /** With these problems, an etcd member would exit or serve wrong data. So every watch stream ends. */
    private static final Set<Problem> ENDS_ALL_WATCHES =
            EnumSet.of(Problem.CORRUPT, Problem.FULL_DISK, Problem.FULL_HEAP, Problem.NO_ROOM_FOR_SNAPSHOT);

    /**
     * What is known about a client.
     *
     * @param requiresLeader whether it has sent {@code hasleader: true} (spec MD-2)
     * @param keepsReturning whether it seems to know no other member. This is a guess of the {@link AttemptCounter}, so
     *     it may only delay a refusal, or cause the error that etcd would send
     */
    record Client(ClientType type, boolean requiresLeader, boolean keepsReturning) {}

    /** The kinds of calls, by what a client does when one is refused. */
    enum Kind {
        STATUS,
        READ,
        WRITE,
        LOGIN,
        KEEP_ALIVE,
        /** A watch stream that has no watch yet. */
        NEW_WATCH,
        OPEN_WATCH,
        /** The observation of an election, which no client resumes. */
        OBSERVE,
        /** A Lock or Campaign call whose key is in the queue. */
        LOCK_WAIT
    }

    /**
     * The state of the member.
     *
     * @param obstacle the problem for which the member cannot serve the call; null if there is none
     */
    record Situation(@Nullable Problem obstacle, boolean hasLeader, Fitness fitness) {}

    /** What happens to a call. */
    enum Action {
        /** It goes on, and may wait or time out as in etcd. */
        SERVE,
        /** It goes on for a moment, and is then decided again. */
        SERVE_BRIEFLY,
        /** It waits for a moment, and is then decided again. Its client would otherwise use up its attempts. */
        PAUSE,
        /** It ends in the way that makes its client try another member. */
        REFUSE,
        /** It is refused if each of its watches can resume without loss, and otherwise goes on (spec W-40). */
        REFUSE_IF_RESUMABLE,
        /** It ends with the error of the obstacle. */
        FAIL,
        /** It ends with {@code etcdserver: no leader}. */
        NO_LEADER
    }

    private FailoverPolicy() {}

    static Action decide(Client client, Kind call, Situation member) {
        var obstacle = member.obstacle();
        var action = obstacle == null
                ? Action.SERVE
                : forObstacle(client, call, obstacle, member.fitness().othersMayServe());
        // The Go client repeats a refused write or watch at the next member, but not one that gets "no leader".
        if (action == Action.REFUSE && client.type() == ClientType.ETCD_GO) return action;
        boolean lacksLeader = client.requiresLeader() && !member.hasLeader();
        return lacksLeader && isElectionOverdue(client, call, member.fitness()) ? Action.NO_LEADER : action;
    }

    /** Returns whether a call cannot even wait at a member with this problem. */
    static boolean isStoreUnusable(Problem obstacle) {
        return obstacle != Problem.CUT_OFF && !obstacle.isSlowness();
    }

    private static Action forObstacle(Client client, Kind call, Problem obstacle, boolean othersMayServe) {
        boolean moves = othersMayServe && triesAnotherMember(client.type(), call, obstacle);
        if (call == Kind.OPEN_WATCH && !ENDS_ALL_WATCHES.contains(obstacle)) {
            return moves ? Action.REFUSE_IF_RESUMABLE : Action.SERVE;
        }
        boolean canWait = !isStoreUnusable(obstacle);
        if (!moves) return canWait ? Action.SERVE : Action.FAIL;
        if (!client.keepsReturning()) return Action.REFUSE;
        return call == Kind.NEW_WATCH && canWait ? Action.SERVE_BRIEFLY : Action.PAUSE;
    }

    /** Returns whether such a client takes such a call to another member if it is refused. */
    private static boolean triesAnotherMember(ClientType client, Kind call, Problem obstacle) {
        return switch (client) {
            case ACTD -> call != Kind.OBSERVE;
            case ETCD_GO, GRPC_JAVA -> call != Kind.OBSERVE && call != Kind.LOCK_WAIT;
            // It may know no other member, so it keeps its watches, and waits for a store that may recover in time.
            case JSON ->
                switch (call) {
                    case OPEN_WATCH, OBSERVE, LOCK_WAIT -> false;
                    case NEW_WATCH -> isStoreUnusable(obstacle);
                    case STATUS, READ, WRITE, LOGIN, KEEP_ALIVE -> obstacle != Problem.STALLED;
                };
            case OTHER -> false;
        };
    }

    /** Returns whether a call that requires a leader has waited long enough for one (spec MD-2, W-29). */
    private static boolean isElectionOverdue(Client client, Kind call, Fitness fitness) {
        boolean forCalls = fitness.leaderlessTimeouts() > 0 || fitness.has(Problem.CUT_OFF);
        boolean forStreams = fitness.leaderlessTimeouts() == Fitness.MAX_LEADERLESS_TIMEOUTS;
        return switch (call) {
            case STATUS -> true; // it only asks whether there is a leader
            case READ, WRITE -> forCalls;
            // The Go client logs in before it resumes a stream, and ends that stream if the login fails.
            case LOGIN -> client.keepsReturning() ? forStreams : forCalls;
            case KEEP_ALIVE, NEW_WATCH, OPEN_WATCH, OBSERVE, LOCK_WAIT -> forStreams;
        };
    }
}
