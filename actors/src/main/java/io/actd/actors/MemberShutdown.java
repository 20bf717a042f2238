package io.actd.actors;

import io.actd.actors.api.MemberEvent.TransferReason;
import io.actd.actors.health.Verdict.Handover;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.member.MembershipController;
import java.time.Duration;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The steps of a graceful stop. Each runs as a child of the {@link Member}, and stops itself when it is done. */
record MemberShutdown(
        MemberFacade member, ActorRef<Member.Command> parent, MembershipController controller, MemberConfig config) {
    private static final Logger log = LoggerFactory.getLogger(MemberShutdown.class);
    private static final Duration WAL_CHECK_INTERVAL = Duration.ofMillis(10);
    private static final int MAX_WAL_CHECKS = 1000;

    /** Lets other members take over the vote and the leadership, while clients are still served. */
    Behavior<Done> prepare() {
        return Behaviors.setup(context -> {
            var delay = controller.beforeStop(
                    member, config.electionTimeout(), () -> parent.tell(new Member.AwaitsHandover(true)));
            return after(delay.orElse(Behaviors.stopped()), () -> {
                parent.tell(new Member.AwaitsHandover(false));
                if (isAlone()) {
                    log.info("skipped leadership transfer for single voting member cluster");
                } else if (!member.status().isLeader()) {
                    log.info("skipped leadership transfer; local server is not leader");
                }
                return handOver(Behaviors::stopped);
            });
        });
    }

    /**
     * Makes it safe to stop the actors. Even a prepared member may lead, if another one that stops has chosen it
     * meanwhile.
     */
    Behavior<Done> finish() {
        return Behaviors.setup(context -> handOver(() -> awaitWal(member.state().appliedIndex(), 0)));
    }

    /** Returns a step that does nothing, and stops after this time. */
    static Behavior<Done> delay(Duration time) {
        return Behaviors.withTimers(timers -> {
            timers.startSingleTimer(Done.getInstance(), time);
            return Behaviors.receiveMessage(done -> Behaviors.stopped());
        });
    }

    private boolean isAlone() {
        return member.state().membership().voters().stream().allMatch(voter -> voter == member.memberId());
    }

    private Behavior<Done> handOver(Supplier<Behavior<Done>> next) {
        if (isAlone() || !member.status().isLeader()) return next.get();
        var handover = new Handover(member.state().membership().voters(), TransferReason.SHUTDOWN);
        return after(LeadershipHandover.create(member, config, handover), next);
    }

    /**
     * Waits, for a limited time, until the WAL has synced this index. The member may have acknowledged writes that its
     * WAL lacks (ADR 24), and its disk may be the only one that survives.
     */
    private Behavior<Done> awaitWal(long index, int checks) {
        if (member.status().persistedIndex() >= index || checks == MAX_WAL_CHECKS) return Behaviors.stopped();
        if (checks == 0) log.info("waiting for the WAL to sync the applied entries");
        return after(delay(WAL_CHECK_INTERVAL), () -> awaitWal(index, checks + 1));
    }

    private static Behavior<Done> after(Behavior<?> child, Supplier<Behavior<Done>> next) {
        return Behaviors.setup(context -> {
            context.watchWith(context.spawnAnonymous(child), Done.getInstance());
            return Behaviors.receiveMessage(done -> next.get());
        });
    }
}
