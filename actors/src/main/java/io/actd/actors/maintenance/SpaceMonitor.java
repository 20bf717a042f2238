package io.actd.actors.maintenance;

import io.actd.actors.api.SpaceShortage;
import io.actd.actors.member.MemberApi;
import io.actd.actors.member.MemberConfig;
import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import io.actd.persistence.identity.MemberIds;
import io.actd.protocol.api.AlarmMember;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AlarmType;
import io.actd.statemachine.CommandPayload;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;

/**
 * Monitors the free space on the disks of the store and the WAL. Below the reserve it raises NOSPACE for this member,
 * as for an exceeded quota, and raises it again if the operator disarms it too early. Reads, deletes, compactions and
 * revocations continue in the remaining space.
 *
 * <p>It also raises the alarm when the replicated state exceeds its memory budget on this member. Members check that
 * budget before they propose, so this happens only if peers have larger heaps.
 *
 * <p>It clears this member's alarm once the disks, the backend quota and the heap have all had room to spare for a few
 * seconds. It also clears the alarm of a member that was removed or has become a replica, but never one that a client raised.
 *
 * <p>A replica raises no alarm. It reports a {@link SpaceShortage} instead, until it has room to spare again.
 *
 * <p>Sender: its own timer. Limits: one proposal at a time. On failure, such as an I/O error from the file system, it
 * is restarted with backoff and loses no important state. File system calls may block, so it runs on the blocking
 * dispatcher.
 */
public final class SpaceMonitor extends AbstractMatchingBehavior<SpaceMonitor.Command> {
    /** Messages to this actor. */
    public sealed interface Command {}

    private record Tick() implements Command {}

    /** The proposal has completed. If it had no effect, a later tick retries. */
    private record AlarmProposed() implements Command {}

    /** Short enough that a fast disk writes only a fraction of the default reserve meanwhile. */
    private static final Duration INTERVAL = Duration.ofMillis(200);

    /** The interval while there is no shortage, and the disks have {@link #AMPLE_BYTES} above the reserve. */
    private static final Duration LONG_INTERVAL = Duration.ofSeconds(1);

    private static final long AMPLE_BYTES = 4L << 30;

    /** The member exits if LevelDB cannot write its tables, which need up to half of this. */
    private static final long MIN_RESERVE_BYTES = 128L << 20;

    /** The alarm is cleared after this many consecutive ticks with room to spare. */
    private static final int TICKS_BEFORE_CLEARING = 15;

    /** A limit has room to spare if one part in this many is free. */
    private static final int SPARE_DIVISOR = 10;

    /** A replica stops following the log once it exceeds a limit by one part in this many. */
    private static final int OVERDRAFT_DIVISOR = 4;

    /** A small backend quota needs room for a large request instead, up to half of the quota. */
    private static final long LARGE_REQUEST_BYTES = 2 << 20;

    /** Restarts with exponential backoff, so that a failing file system is not polled constantly. */
    public static final SupervisorStrategy ON_FAILURE =
            SupervisorStrategy.restartWithBackoff(INTERVAL, Duration.ofMinutes(1), 0);

    private final TimerScheduler<Command> timers;
    private final MemberApi member;
    private final Disk disk;
    private final List<Path> directories;
    private final long reserveBytes;
    private final long quotaBytes;
    private final Consumer<@Nullable SpaceShortage> onChecked;
    private boolean lowOnSpace;
    private boolean proposing;
    private int ticksWithRoom;

    private SpaceMonitor(
            ActorContext<Command> context,
            TimerScheduler<Command> timers,
            MemberApi member,
            MemberConfig config,
            Disk disk,
            Consumer<@Nullable SpaceShortage> onChecked) {
        super(context);
        context.setLoggerName(SpaceMonitor.class); // otherwise the logger is named after the timer scheduler
        this.member = member;
        this.disk = disk;
        this.onChecked = onChecked;
        this.directories = config.diskReserveBytes() > 0 ? List.of(config.dataDir(), config.walDir()) : List.of();
        this.reserveBytes = reserveBytes(config);
        this.quotaBytes = config.quotaBytes();
        this.timers = timers;
        timers.startSingleTimer(new Tick(), INTERVAL);
    }

    /**
     * Creates the behavior, which must run on a blocking dispatcher.
     *
     * @param onChecked receives the new {@link MemberApi#shortage} after each check
     */
    public static Behavior<Command> create(
            MemberApi member, MemberConfig config, Disk disk, Consumer<@Nullable SpaceShortage> onChecked) {
        return Behaviors.setup(context ->
                Behaviors.withTimers(timers -> new SpaceMonitor(context, timers, member, config, disk, onChecked)));
    }

    /** Returns the free space below which a disk counts as full; 0 if it is not monitored. */
    public static long reserveBytes(MemberConfig config) {
        return config.diskReserveBytes() > 0 ? Math.max(config.diskReserveBytes(), MIN_RESERVE_BYTES) : 0;
    }

    @Override
    public Behavior<Command> onMessage(Command command) {
        switch (command) {
            case Tick tick -> onTick();
            case AlarmProposed result -> proposing = false;
        }
        return this;
    }

    private void onTick() {
        boolean wasLow = lowOnSpace;
        lowOnSpace = false;
        long leastUsable = Long.MAX_VALUE;
        for (var directory : directories) {
            long usable = usableBytes(directory);
            leastUsable = Math.min(leastUsable, usable);
            if (usable >= reserveBytes) continue;
            lowOnSpace = true;
            if (!wasLow) logLowSpace(directory, usable);
        }
        if (wasLow && !lowOnSpace) {
            getContext().getLog().info("free disk space is above the reserve again");
        }
        boolean ample = leastUsable - reserveBytes >= AMPLE_BYTES
                && heapHasRoom()
                && quotaHasRoom()
                && !member.state().alarms().any(AlarmType.NOSPACE);
        timers.startSingleTimer(new Tick(), ample ? LONG_INTERVAL : INTERVAL);
        boolean disksHaveRoom = leastUsable - reserveBytes >= reserveBytes / SPARE_DIVISOR;
        if (member.isReplica()) {
            report(findShortage(leastUsable, disksHaveRoom));
            return;
        }
        report(null);
        var state = member.memory().of(Budget.STATE);
        boolean heapFull = state.usedBytes() > state.limitBytes();
        if ((lowOnSpace || heapFull) && !proposing && member.status().hasLeader() && !NoSpaceAlarm.isRaised(member)) {
            if (heapFull) NoSpaceAlarm.logHeapFull(member);
            propose(NoSpaceAlarm.of(member, member));
        }
        clearIfRecovered(disksHaveRoom);
    }

    /** A replica follows the log for as long as it safely can, because the deletions and compactions in it may end the shortage. */
    private @Nullable SpaceShortage findShortage(long usableBytes, boolean disksHaveRoom) {
        var heap = member.memory().of(Budget.STATE);
        if (usableBytes < reserveBytes - reserveBytes / OVERDRAFT_DIVISOR)
            return new SpaceShortage("its disk is full", true);
        if (heap.usedBytes() - heap.limitBytes() > heap.limitBytes() / OVERDRAFT_DIVISOR)
            return new SpaceShortage("its heap is full", true);
        // The store has stopped growing, and the voters could not take the reads of all replicas.
        if (member.state().alarms().any(AlarmType.NOSPACE)) return null;
        boolean recovering = member.shortage() != null;
        if (recovering ? !disksHaveRoom : lowOnSpace) return new SpaceShortage("its disk is nearly full", false);
        if (recovering ? !heapHasRoom() : heap.usedBytes() > heap.limitBytes())
            return new SpaceShortage("its heap is nearly full", false);
        if (recovering ? !quotaHasRoom() : member.state().exceedsQuota(1))
            return new SpaceShortage("its store has reached the space quota", false);
        return null;
    }

    private void report(@Nullable SpaceShortage shortage) {
        if (!Objects.equals(shortage, member.shortage())) {
            if (shortage == null) getContext().getLog().info("this member serves clients again");
            else getContext().getLog().warn("this replica serves no clients, because {}", shortage.reason());
        }
        onChecked.accept(shortage);
    }

    private void clearIfRecovered(boolean disksHaveRoom) {
        var alarms = member.state().alarms();
        var clearable = alarms.active(AlarmType.NOSPACE).stream()
                .filter(alarms::isAutomatic)
                .map(AlarmMember::getMemberID)
                .filter(id -> id == member.memberId()
                        || member.state().members().find(id) == null
                        || member.state().members().isReplica(id))
                .findFirst();
        ticksWithRoom =
                clearable.isPresent() && disksHaveRoom && heapHasRoom() && quotaHasRoom() ? ticksWithRoom + 1 : 0;
        if (ticksWithRoom < TICKS_BEFORE_CLEARING
                || proposing
                || !member.status().hasLeader()) return;
        ticksWithRoom = 0;
        long memberId = clearable.orElseThrow();
        getContext()
                .getLog()
                .atInfo()
                .addKeyValue("member-id", MemberIds.hex(memberId))
                .log("there is space again; clearing alarm NOSPACE");
        propose(member.alarmCommand(AlarmRequest.AlarmAction.DEACTIVATE, memberId, AlarmType.NOSPACE));
    }

    private boolean heapHasRoom() {
        var state = member.memory().of(Budget.STATE);
        return state.limitBytes() - state.usedBytes() >= state.limitBytes() / SPARE_DIVISOR;
    }

    private boolean quotaHasRoom() {
        long spareBytes = Math.max(quotaBytes / SPARE_DIVISOR, Math.min(LARGE_REQUEST_BYTES, quotaBytes / 2));
        return quotaBytes <= 0 || quotaBytes - member.state().store().sizeBytes() >= spareBytes;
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
                .log(member.isReplica() ? "the disk is nearly full" : "the disk is nearly full; raising alarm");
    }

    private void propose(CommandPayload alarm) {
        proposing = true;
        var self = getContext().getSelf();
        member.propose(alarm, outcome -> self.tell(new AlarmProposed()));
    }
}
