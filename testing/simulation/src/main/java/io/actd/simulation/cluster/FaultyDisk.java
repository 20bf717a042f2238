package io.actd.simulation.cluster;

import io.actd.persistence.environment.Disk;
import io.actd.persistence.testkit.SimulatedDisk;
import io.actd.simulation.scheduler.RunQueue;
import io.actd.simulation.scheduler.VirtualProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** The disk of one machine with its faults: it can be slow, failing or full, have a flipped bit, or not sync at all. */
public final class FaultyDisk implements SimulatedDisk.Time {
    /** The content of a disk that is not in a machine now. */
    record Content(SimulatedDisk disk) {}

    private final String name;
    private final RunQueue queue;
    private final SplittableRandom random;
    private final DiskFaults weather;
    private final List<Long> limits = new ArrayList<>(); // bytes
    private SimulatedDisk disk;
    private long refusedBefore;
    private long losses;
    private long lastFailureNanos;
    private boolean lies;
    private SimulatedDisk.@Nullable Bit damage;
    private int damagedByte;
    private int operations;
    private int lastOperation = -1;
    private Runnable atLastOperation = () -> {};

    FaultyDisk(String name, RunQueue queue, SplittableRandom random, DiskFaults.Failed onFailure) {
        this.name = name;
        this.queue = queue;
        this.random = random;
        this.weather = new DiskFaults(random.split(), (operation, path) -> {
            lastFailureNanos = queue.now();
            onFailure.failed(operation, path);
        });
        this.disk = empty();
    }

    private SimulatedDisk empty() {
        operations = 0;
        return watched(new SimulatedDisk(this));
    }

    private SimulatedDisk watched(SimulatedDisk made) {
        made.onEveryOperation((operation, path) -> {
            if (operations++ == lastOperation) atLastOperation.run();
            weather.before(operation, path);
        });
        return made;
    }

    /**
     * Runs {@code action} instead of the disk's operation with this number, counted from the empty disk. If this disk has already
     * had more operations, this applies to the next empty disk. A negative number takes it back.
     */
    void atOperation(int number, Runnable action) {
        lastOperation = number;
        atLastOperation = action;
    }

    /** The disk for one process. */
    Disk of(VirtualProcess process) {
        return new ProcessDisk(disk, process, this);
    }

    @Override
    public long nanos() {
        return queue.now();
    }

    @Override
    public long stepNanos() {
        return queue.stepNanos();
    }

    @Override
    public void waitForSync() {
        queue.spend(weather.syncNanos(queue.now()));
    }

    /** Replaces the disk by an empty one. */
    void replace() {
        replaceBy(empty());
    }

    /** The disk's content, to {@link #put} it back later. */
    Content content() {
        return new Content(disk);
    }

    /** A copy of the disk's present content. */
    Content image() {
        return new Content(disk.copy());
    }

    /** Replaces the disk by another. */
    void put(Content other) {
        replaceBy(watched(other.disk));
    }

    private void replaceBy(SimulatedDisk other) {
        refusedBefore += disk.noSpaceErrors();
        disk = other;
        refusedBefore -= disk.noSpaceErrors();
        limits.clear();
        disk.limitTo(Long.MAX_VALUE);
        damage = null;
    }

    /** A power loss: data that are not durable may be lost. True if some were. */
    boolean losePower() {
        int lost = disk.crash(random);
        queue.trace().event(queue.now(), name, "files and directories that lost something: " + lost);
        if (lost > 0) losses++;
        return lost > 0;
    }

    /** The number of power losses that lost data so far. */
    public long losses() {
        return losses;
    }

    /** Closes all files, because the process has ended. */
    void closeAll() {
        disk.closeAll();
    }

    /** Each sync takes up to {@code nanos} longer until the result is run. Several such faults add up. */
    public Runnable slowBy(long nanos) {
        weather.slowBy(nanos);
        return () -> weather.slowBy(-nanos);
    }

    /** The number of slow syncs so far. */
    public long slowSyncs() {
        return weather.slowSyncs();
    }

    /** The end of the last slow sync. It may be after the fault has healed, if a start did many syncs before. */
    public long slowUntilNanos() {
        return weather.slowUntilNanos();
    }

    /** From now on syncs of files do nothing, but report success. */
    public void lie() {
        lies = true;
    }

    boolean lies() {
        return lies;
    }

    /** Of a thousand operations {@code of1000} fail until the result is run. Several such faults add up. */
    public Runnable fail(int of1000) {
        weather.fail(of1000);
        return () -> weather.fail(-of1000);
    }

    /** Leaves only {@code bytesLeft} of free space until the result is run. Of several such faults the smallest number counts. */
    public Runnable fill(long bytesLeft) {
        long limit = disk.usedBytes() + bytesLeft;
        limits.add(limit);
        limit();
        return () -> {
            limits.remove(limit);
            limit();
        };
    }

    private void limit() {
        disk.limitTo(limits.stream().mapToLong(Long::longValue).min().orElse(Long.MAX_VALUE));
    }

    /** The number of writes that failed for lack of space so far. */
    public long refusedForSpace() {
        return refusedBefore + disk.noSpaceErrors();
    }

    /** The number of operations that failed so far, except for lack of space. */
    long errors() {
        return weather.failures();
    }

    /** The number of operations that failed so far, for any reason. */
    long failures() {
        return errors() + refusedForSpace();
    }

    /** The time of the last failed operation. */
    long lastFailureNanos() {
        return Math.max(lastFailureNanos, disk.lastNoSpaceNanos());
    }

    // ---- bits

    /** Flips one bit while no process runs. False if there are no files, or if a bit is flipped already. */
    public boolean flipBit() {
        var bit = isDamaged() ? null : disk.randomBit(random);
        if (bit == null) return false;
        turn(bit);
        damage = bit;
        damagedByte = disk.byteOf(bit).orElseThrow();
        return true;
    }

    /**
     * Flips the bit back if its byte has not changed since {@link #flipBit}. The next start shows whether the files are good
     * again.
     */
    public void flipBack() {
        var bit = damage;
        if (bit == null) return;
        var found = disk.byteOf(bit);
        if (found.isPresent() && found.getAsInt() == damagedByte) turn(bit);
    }

    private void turn(SimulatedDisk.Bit bit) {
        queue.trace().event(queue.now(), name, "turned over: " + bit);
        try {
            disk.flipBit(bit.file(), bit.position(), bit.bit());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** True from {@link #flipBit} until a member has opened its files or the disk was replaced. */
    public boolean isDamaged() {
        return damage != null;
    }

    /** A member has opened its files. A bit that is still flipped does no harm, or the checkers will find wrong data. */
    void isRead() {
        damage = null;
    }
}
