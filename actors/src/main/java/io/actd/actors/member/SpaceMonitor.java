package io.actd.actors.member;

import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Watches the free space on the disks of store and log. Below the reserve it raises NOSPACE for this member, as for an
 * exceeded quota, and raises it again if the operator disarms it too early. Reads, deletes, compactions and revocations go on
 * in the remaining space. Writes go on once there is space again and the operator has disarmed the alarm (spec MT-7).
 *
 * <p>It does the same when the replicated state exceeds its part of this member's heap. Members check that limit before they propose,
 * so this happens if other members have larger heaps.
 *
 * <p>Sender: its own timer. One proposal at a time. On failure, such as a file system that does not answer, it is restarted
 * after ever longer pauses, and loses nothing of importance. Asking a file system may block, so it runs on the blocking
 * dispatcher.
 */
final class SpaceMonitor extends AbstractMatchingBehavior<SpaceMonitor.Command> {
    sealed interface Command {}

    private enum Tick implements Command {
        INSTANCE
    }

    /** The proposal was answered or refused. If there is still no alarm, the next look tries again. */
    private enum AlarmProposed implements Command {
        INSTANCE
    }

    /** Short enough that a fast disk writes only a fraction of the default reserve meanwhile. */
    private static final Duration INTERVAL = Duration.ofMillis(200);

    /** LevelDB ends the member if it can not write its tables, which take up to half of this. */
    private static final long MIN_RESERVE_BYTES = 128L << 20;

    /** Restarts after ever longer pauses, because a failing file system need not be asked all the time. */
    static final SupervisorStrategy ON_FAILURE =
            SupervisorStrategy.restartWithBackoff(INTERVAL, Duration.ofMinutes(1), 0);

    private final MemberApi member;
    private final Disk disk;
    private final List<Path> directories;
    private final long reserveBytes;
    private boolean lowOnSpace;
    private boolean raising;

    private SpaceMonitor(
            ActorContext<Command> context,
            TimerScheduler<Command> timers,
            MemberApi member,
            MemberConfig config,
            Disk disk) {
        super(context);
        context.setLoggerName(SpaceMonitor.class); // otherwise a timer chooses the name
        this.member = member;
        this.disk = disk;
        this.directories = config.diskReserveBytes() > 0 ? List.of(config.dataDir(), config.walDir()) : List.of();
        this.reserveBytes = Math.max(config.diskReserveBytes(), MIN_RESERVE_BYTES);
        timers.startTimerWithFixedDelay(Tick.INSTANCE, INTERVAL);
    }

    static Behavior<Command> create(MemberApi member, MemberConfig config, Disk disk) {
        return Behaviors.setup(
                context -> Behaviors.withTimers(timers -> new SpaceMonitor(context, timers, member, config, disk)));
    }

    @Override
    public Behavior<Command> onMessage(Command command) {
        switch (command) {
            case Tick tick -> onTick();
            case AlarmProposed result -> raising = false;
        }
        return this;
    }

    private void onTick() {
        boolean wasLow = lowOnSpace;
        lowOnSpace = false;
        for (var directory : directories) {
            long usable = usableBytes(directory);
            if (usable >= reserveBytes) continue;
            lowOnSpace = true;
            if (!wasLow) logLowSpace(directory, usable);
        }
        if (wasLow && !lowOnSpace) {
            getContext().getLog().info("there is space again; writes are back once the NOSPACE alarm is disarmed");
        }
        var state = member.memory().of(Budget.STATE);
        boolean heapFull = state.usedBytes() > state.limitBytes();
        if ((lowOnSpace || heapFull) && !raising && member.status().hasLeader() && !NoSpaceAlarm.isRaised(member)) {
            if (heapFull) NoSpaceAlarm.logHeapFull(member);
            raise();
        }
    }

    private long usableBytes(Path directory) {
        try {
            return disk.usableBytes(directory);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot tell how much space is left in " + directory, e);
        }
    }

    private void logLowSpace(Path directory, long usable) {
        getContext()
                .getLog()
                .atWarn()
                .addKeyValue("path", directory)
                .addKeyValue("usable-bytes", usable)
                .addKeyValue("reserve-bytes", reserveBytes)
                .log("the disk is nearly full; raising alarm");
    }

    private void raise() {
        raising = true;
        var self = getContext().getSelf();
        member.propose(NoSpaceAlarm.of(member, member), outcome -> self.tell(AlarmProposed.INSTANCE));
    }
}
