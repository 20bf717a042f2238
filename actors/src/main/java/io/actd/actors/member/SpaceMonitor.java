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
 * Monitors the free space on the disks of the store and the WAL. Below the reserve it raises NOSPACE for this member,
 * as for an exceeded quota, and raises it again if the operator disarms it too early. Reads, deletes, compactions and
 * revocations continue in the remaining space. Writes resume once there is space again and the operator has disarmed
 * the alarm (spec MT-7).
 *
 * <p>It also raises the alarm when the replicated state exceeds its memory budget on this member. Members check that
 * budget before they propose, so this happens only if peers have larger heaps.
 *
 * <p>Sender: its own timer. Limits: one proposal at a time. On failure, such as an I/O error from the file system, it
 * is restarted with backoff and loses no important state. File system calls may block, so it runs on the blocking
 * dispatcher.
 */
final class SpaceMonitor extends AbstractMatchingBehavior<SpaceMonitor.Command> {
    sealed interface Command {}

    private enum Tick implements Command {
        INSTANCE
    }

    /** The proposal has completed. If the alarm is still not active, the next tick retries. */
    private enum AlarmProposed implements Command {
        INSTANCE
    }

    /** Short enough that a fast disk writes only a fraction of the default reserve meanwhile. */
    private static final Duration INTERVAL = Duration.ofMillis(200);

    /** The member exits if LevelDB cannot write its tables, which need up to half of this. */
    private static final long MIN_RESERVE_BYTES = 128L << 20;

    /** Restarts with exponential backoff, so that a failing file system is not polled constantly. */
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
        context.setLoggerName(SpaceMonitor.class); // otherwise the logger is named after the timer scheduler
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
            getContext()
                    .getLog()
                    .info("free disk space is above the reserve again; writes resume once alarm NOSPACE is disarmed");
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
            throw new UncheckedIOException("cannot determine the free space in " + directory, e);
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
