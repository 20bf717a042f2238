package io.actd.node.server;

import io.actd.actors.member.MemberApi;
import io.actd.actors.membership.MissingVoters;
import java.time.Duration;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** While no quorum is reachable, logs which members are missing and what the operator can do about it. */
final class QuorumMonitor {
    private static final Logger log = LoggerFactory.getLogger(QuorumMonitor.class);
    private static final Duration PERIOD = Duration.ofSeconds(10);

    private QuorumMonitor() {}

    /**
     * Polls until the actor system terminates.
     *
     * @param member supplies null until the member has opened its store
     */
    static void start(ActorSystem<?> system, Supplier<@Nullable MemberApi> member) {
        PeriodicChecks.every(system, PERIOD, () -> check(member.get()));
    }

    private static void check(@Nullable MemberApi member) {
        if (member == null || member.status().hasLeader()) return;
        var missing = MissingVoters.of(member);
        if (missing.isEmpty()) return;
        log.atWarn()
                .addKeyValue("waiting-for", missing)
                .log("cannot reach a quorum, so no leader can be elected; check the network, the peer URLs and "
                        + "their certificates. Only if most disks are permanently lost, start one member with "
                        + "--force-new-cluster, or restore a backup");
    }
}
