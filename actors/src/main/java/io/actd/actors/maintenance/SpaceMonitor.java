package io.actd.actors.maintenance;

import io.actd.actors.api.Problem;
import io.actd.actors.applier.StoreFlusher;
import io.actd.actors.health.Measurement;
import io.actd.actors.member.MemberApi;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.snapshot.SnapshotRoom;
import io.actd.persistence.backend.engine.LevelDbBackend;
import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.DiskSpace;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import io.actd.persistence.wal.Wal;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Measures the free space on the disks of the store and the WAL, in the heap and in the space quota. Near the reserve
 * of a disk, it frees what this member does not need.
 *
 * <p>Sender: its own timer. On failure, such as an I/O error from the file system, it is restarted with backoff. File
 * system calls may block, so it runs on the blocking dispatcher.
 */
public final class SpaceMonitor {
    /** What takes space on the member's disks. */
    public record Storage(Disk disk, Wal wal, ActorRef<StoreFlusher.Command> flusher, SnapshotRoom snapshot) {}

    private record Tick() {}

    /** Short enough that a fast disk writes only a fraction of the default reserve meanwhile. */
    private static final Duration INTERVAL = Duration.ofMillis(200);

    /** The interval while there is no shortage, and the disks have {@link #AMPLE_BYTES} above the reserve. */
    private static final Duration LONG_INTERVAL = Duration.ofSeconds(1);

    private static final long AMPLE_BYTES = 4L << 30;

    /** Old WAL segments and garbage are deleted to keep this much above the reserve, more than a new segment takes. */
    private static final long HEADROOM_BYTES = 128L << 20;

    /** Room for the records that the store has not flushed yet. */
    private static final long UNFLUSHED_BYTES = 8L << 20;

    /** Each record goes to the WAL and to the store, and the member may need two intervals to stop writing. */
    private static final int WRITES_AHEAD = 4;

    /** With less free space, the entries that a member has missed would soon make the storage engine fail. */
    private static final long MIN_BYTES_TO_CATCH_UP = 80L << 20;

    /** A limit has room to spare if one part in this many is free. */
    private static final int SPARE_DIVISOR = 10;

    /** The heap is full once it exceeds its limit by one part in this many. */
    private static final int OVERDRAFT_DIVISOR = 4;

    /** The commands that are exempt from NOSPACE may add one part in this many of the disk reserve. */
    private static final int EXEMPT_RESERVE_DIVISOR = 8;

    /** A record is in the WAL, in the store, and in a file that the storage engine is rewriting. */
    private static final int COPIES_ON_DISK = 3;

    /** A small backend quota needs room for a large request instead, up to half of the quota. */
    private static final long LARGE_REQUEST_BYTES = 2 << 20;

    private final MemberApi member;
    private final MemberConfig config;
    private final Storage storage;

    /** What the store had written at the last measurement. */
    private long writtenBytes = Long.MAX_VALUE;

    private SpaceMonitor(MemberApi member, MemberConfig config, Storage storage) {
        this.member = member;
        this.config = config;
        this.storage = storage;
    }

    /** Creates the behavior, which must run on a blocking dispatcher. The consumer must not block. */
    public static Behavior<?> create(
            MemberApi member, MemberConfig config, Storage storage, Consumer<Measurement> onMeasured) {
        return Behaviors.<Tick>withTimers(timers -> {
            var monitor = new SpaceMonitor(member, config, storage);
            timers.startSingleTimer(new Tick(), Duration.ZERO); // no write is exempt before it has measured
            return Behaviors.receiveMessage(tick -> {
                monitor.freeSpace();
                var disk = fullerDisk(storage.disk(), config);
                var space = monitor.measure(disk);
                onMeasured.accept(space);
                timers.startSingleTimer(
                        tick, space.hasRoom() && disk.spareBytes() >= AMPLE_BYTES ? LONG_INTERVAL : INTERVAL);
                return Behaviors.same();
            });
        });
    }

    /** Measures the disks of the store and the WAL, and returns the one with less space to spare. Blocking I/O. */
    public static DiskSpace fullerDisk(Disk disk, MemberConfig config) {
        var store = DiskSpace.of(disk, config.dataDir(), config.diskReserveBytes());
        var wal = DiskSpace.of(disk, config.walDir(), config.diskReserveBytes());
        return store.spareBytes() <= wal.spareBytes() ? store : wal;
    }

    private void freeSpace() {
        if (isTight(config.dataDir())) storage.flusher().tell(new StoreFlusher.FreeGarbage());
        while (isTight(config.walDir()) && storage.wal().deleteOldestSegment()) {}
    }

    private boolean isTight(Path directory) {
        var disk = DiskSpace.of(storage.disk(), directory, config.diskReserveBytes());
        return disk.spareBytes() < HEADROOM_BYTES || storage.snapshot().missingBytes() > 0;
    }

    private Measurement.Space measure(DiskSpace disk) {
        var heap = member.memory().of(Budget.STATE);
        long freeHeapBytes = heap.limitBytes() - heap.usedBytes();
        long snapshotBytes = storage.snapshot().missingBytes();
        var problems = EnumSet.noneOf(Problem.class);
        if (disk.spareBytes() < 0) problems.add(Problem.LOW_DISK);
        if (disk.usableBytes() < Math.min(neededBytes(), disk.reserveBytes())) problems.add(Problem.FULL_DISK);
        if (snapshotBytes > 0) problems.add(Problem.NO_ROOM_FOR_SNAPSHOT);
        if (freeHeapBytes < 0) problems.add(Problem.LOW_HEAP);
        if (freeHeapBytes < -heap.limitBytes() / OVERDRAFT_DIVISOR) problems.add(Problem.FULL_HEAP);
        if (member.state().maintenance().exceedsQuota(1)) problems.add(Problem.QUOTA);
        boolean hasRoom = freeHeapBytes >= heap.limitBytes() / SPARE_DIVISOR && quotaHasRoom();
        return new Measurement.Space(
                problems, Math.max(disk.missingFor(0), snapshotBytes), hasRoom, exemptLimitBytes(disk));
    }

    /**
     * Returns what the commands that are exempt from NOSPACE may add together. That is a part of the heap and of the
     * disk reserve, or less if these are in use already, for example because the alarm was disarmed again and again.
     */
    private long exemptLimitBytes(DiskSpace disk) {
        var heap = member.memory().of(Budget.STATE);
        long limit = heap.limitBytes() / OVERDRAFT_DIVISOR;
        long room = heap.limitBytes() + limit - heap.usedBytes();
        if (disk.reserveBytes() > 0) {
            limit = Math.min(limit, disk.reserveBytes() / EXEMPT_RESERVE_DIVISOR);
            room = Math.min(room, (disk.usableBytes() - bytesToFlush()) / COPIES_ON_DISK);
        }
        return Math.clamp(member.state().exemptUsage().totalBytes() + room, 0, limit);
    }

    private long bytesToFlush() {
        return LevelDbBackend.spaceToWriteBytes(member.state().store().space().sizeBytes()) + UNFLUSHED_BYTES;
    }

    /** Returns the free space that the member needs to follow the log at its current rate. */
    private long neededBytes() {
        var store = member.state().store().space();
        long recentBytes = Math.max(0, store.writtenBytes() - writtenBytes);
        writtenBytes = store.writtenBytes();
        if (member.serviceStatus().fitness().has(Problem.FULL_DISK)) return MIN_BYTES_TO_CATCH_UP;
        return bytesToFlush() + WRITES_AHEAD * recentBytes;
    }

    private boolean quotaHasRoom() {
        long quotaBytes = config.quotaBytes();
        long spareBytes = Math.max(quotaBytes / SPARE_DIVISOR, Math.min(LARGE_REQUEST_BYTES, quotaBytes / 2));
        return quotaBytes <= 0 || quotaBytes - member.state().store().space().sizeBytes() >= spareBytes;
    }
}
