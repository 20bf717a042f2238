package io.actd.actors.bootstrap;

import io.actd.actors.member.MemberApi;
import io.actd.persistence.environment.Clock;
import io.actd.protocol.api.Member;
import io.actd.protocol.join.JoinRejection;
import io.actd.protocol.join.JoinRequest;
import io.actd.protocol.join.ProcessFlags;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How processes become members of a cluster. With {@link ManualMode}, an operator adds them, as in etcd. An extension
 * can supply another mode, in which they join by themselves. A mode is immutable, and creates the rules for each start
 * of a process.
 */
public interface MembershipMode {
    /** Handles the requests of processes that ask to be added to the cluster. It must not block. */
    @FunctionalInterface
    interface JoinHandler {
        /**
         * Returns why the request is rejected, or null. The sender repeats its request until the cluster lists its
         * disk.
         *
         * @param member the member of this process, which has caught up
         */
        @Nullable
        JoinRejection onRequest(JoinRequest request, MemberApi member);
    }

    /**
     * Returns the members that bootstrap the cluster, with their IDs and names. If they have no peer URLs, each of them
     * reports its own in {@link #processFlags}.
     */
    List<Member> initialMembers();

    /** Returns the rules for a process that has no usable WAL. */
    JoinRules joinRules(StartContext context, Joining joining);

    /** Returns the rules for a process that has this member ID. */
    RunningRules runningRules(StartContext context, long memberId);

    /** Returns the flags that this process reports to the others, or null if it reports none. */
    default @Nullable ProcessFlags processFlags() {
        return null;
    }

    /** Returns the handler for a process that starts now. By default, requests to join are ignored. */
    default JoinHandler joinHandler(Clock clock, Duration electionTimeout) {
        return (request, member) -> null;
    }
}
