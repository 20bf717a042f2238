package io.actd.actors.bootstrap;

import com.google.common.collect.Sets;
import io.actd.actors.bootstrap.StartProtocol.EndWarmUp;
import io.actd.actors.bootstrap.StartProtocol.PeersPolled;
import io.actd.actors.bootstrap.StartProtocol.PollPeers;
import io.actd.actors.bootstrap.StartProtocol.StartWarmUp;
import java.time.Duration;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides for how long a restarted member, which could serve clients, warms up instead.
 *
 * <p>It does so only while a quorum of the voters serves clients without it. Otherwise the clients need it, and the load of the warm-up
 * would delay every commit. A member that warms up does not count as serving, so members never wait for each other.
 */
final class WarmUpRules {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    /** For how many election timeouts it waits to hear from the other followers, provided that some voter serves. */
    private static final int CONNECT_TIMEOUTS = 4;

    private final StartContext context;
    private boolean over = true;
    private boolean polling;
    private @Nullable PeersPolled peers;
    private @Nullable Long firstPollNanos;
    private @Nullable Long startedNanos;
    private @Nullable String failure;

    WarmUpRules(StartContext context) {
        this.context = context;
    }

    /** Without this call, the member does not warm up. */
    void onRestart() {
        over = !context.flags.warmUp().isPositive();
    }

    void onPolled(PeersPolled polled) {
        peers = polled;
        polling = false;
    }

    void onFailure(String reason) {
        failure = reason;
    }

    /** Returns whether the member may serve clients, as far as the warm-up is concerned. That never reverts to false. */
    boolean isOver() {
        return over;
    }

    /** Takes the decisions that are possible after an event. Call it only when nothing else keeps the member from serving. */
    void advance(LocalMember member, long memberId) {
        if (over) return;
        var reason = reasonToEnd(member, memberId);
        if (reason != null) {
            over = true;
            context.emit(new EndWarmUp(reason));
            return;
        }
        if (startedNanos == null && peers != null && isQuorum(member, peers.serving())) {
            startedNanos = context.nanos();
            context.emit(new StartWarmUp());
        }
        if (firstPollNanos == null) firstPollNanos = context.nanos();
        if (!polling) context.emit(new PollPeers(peers == null ? Duration.ZERO : POLL_INTERVAL));
        polling = true;
    }

    private @Nullable String reasonToEnd(LocalMember member, long memberId) {
        if (failure != null) return failure;
        if (member.leader() == memberId) return "this member is the leader";
        if (member.awaitsVote()) return "the cluster needs this member as a voter";
        if (startedNanos != null && context.hasPassed(startedNanos, context.flags.warmUp()))
            return "its duration has passed";
        if (peers == null) return null;
        if (Sets.intersection(member.voters(), peers.serving()).isEmpty()) return "no other voter serves clients";
        boolean connecting = startedNanos == null
                && firstPollNanos != null
                && !context.hasPassed(
                        firstPollNanos, context.flags.electionTimeout().multipliedBy(CONNECT_TIMEOUTS));
        return isQuorum(member, connecting ? Sets.union(peers.serving(), peers.silent()) : peers.serving())
                ? null
                : "the voters that serve clients are not a quorum";
    }

    private static boolean isQuorum(LocalMember member, Set<Long> ids) {
        return 2 * Sets.intersection(member.voters(), ids).size()
                > member.voters().size();
    }
}
