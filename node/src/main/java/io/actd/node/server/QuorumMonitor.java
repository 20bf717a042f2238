package io.actd.node.server;

import io.actd.actors.member.MemberApi;
import io.actd.actors.member.MissingVoters;
import java.time.Duration;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs which members are missing while there are too few to elect a leader, and what the operator can do if they do not come
 * back.
 */
final class QuorumMonitor {
    private static final Logger log = LoggerFactory.getLogger(QuorumMonitor.class);
    private static final Duration PERIOD = Duration.ofSeconds(10);

    private QuorumMonitor() {}

    /**
     * Watches until the actor system ends.
     *
     * @param member null while it can not be looked at
     */
    static void start(ActorSystem<?> system, Supplier<@Nullable MemberApi> member) {
        PeriodicChecks.every(system, PERIOD, () -> look(member.get()));
    }

    private static void look(@Nullable MemberApi member) {
        if (member == null || member.status().hasLeader()) return;
        var missing = MissingVoters.of(member);
        if (missing.isEmpty()) return;
        log.atWarn()
                .addKeyValue("waiting-for", missing)
                .log(
                        "no majority of the members can be reached, so nobody can lead; check the network, the peer URLs and "
                                + "their certificates. Only if most disks are lost for good, start one member with "
                                + "--force-new-cluster, or restore a backup");
    }
}
