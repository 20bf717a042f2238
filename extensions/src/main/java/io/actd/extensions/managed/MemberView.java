package io.actd.extensions.managed;

import java.time.Duration;
import java.util.Set;

/**
 * What the leader knows about one member. Durations start no earlier than its term.
 *
 * @param zone empty if it has none
 * @param silent the time since its last Raft response; zero if that is recent
 * @param stable for how long it has sent Raft responses without a gap, and has neither stopped nor had a problem
 * @param failures how often it has recently lost its vote because it was silent
 */
record MemberView(long id, String name, String zone, Set<Flag> flags, Duration silent, Duration stable, int failures) {
    enum Flag {
        VOTER,
        /** It has responded to Raft recently, and to the latest request for its status. */
        RESPONDING,
        /** It is silent, or has closed its connections. A member that is only slow is neither responding nor down. */
        DOWN,
        /** Its log and its store have all entries that were committed an election timeout ago. */
        CAUGHT_UP,
        /** It has applied the latest membership change. */
        KNOWS_MEMBERSHIP,
        /** It does not serve clients yet. */
        STARTING,
        STOPPING,
        /** It keeps running until votes have moved. Any other stopping member may exit at any moment. */
        WAITING_TO_STOP,
        DRAINING,
        /** It is so much slower than another voter that it would not keep the leadership. */
        SLOW,
        /** It has joined in place of a member whose disk was lost, and has not had a vote since. */
        REPLACES_LOST_DISK,
        /** Pekko Cluster knows it, and no node reports it as unreachable. This is only advice. */
        REACHABLE,
        /** According to Pekko Cluster, it runs an older version than another member. This is only advice. */
        OUTDATED
    }

    boolean is(Flag flag) {
        return flags.contains(flag);
    }

    /** Returns whether the cluster can count on it for a quorum. */
    boolean isAvailable() {
        return is(Flag.RESPONDING) && !is(Flag.STOPPING);
    }
}
