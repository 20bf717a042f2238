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
    record Image(SimulatedDisk disk) {}

    private final String name;
    private final RunQueue queue;
    private final SplittableRandom random;
    private final DiskFaults faults;
    private final List<Long> limits = new ArrayList<>(); // bytes
    private SimulatedDisk disk;
    private long earlierNoSpaceErrors;
    private long lossyPowerFailures;
    private long lastFailureNanos;
    private boolean ignoresSync;
    private SimulatedDisk.@Nullable Bit flippedBit;
    private int corruptByte;
    private int operations;
    private int lastOperation = -1;
    private Runnable atLastOperation = () -> {};

    FaultyDisk(String name, RunQueue queue, SplittableRandom random, DiskFaults.FailureListener onFailure) {
        this.name = name;
        this.queue = queue;
        this.random = random;
        this.faults = new DiskFaults(random.split(), (operation, path) -> {
            lastFailureNanos = queue.now();
            onFailure.onFailure(operation, path);
        });
        this.disk = empty();
    }

    private SimulatedDisk empty() {
        operations = 0;
        return instrument(new SimulatedDisk(this));
    }

    private SimulatedDisk instrument(SimulatedDisk target) {
        target.onEveryOperation((operation, path) -> {
            if (operations++ == lastOperation) atLastOperation.run();
            faults.before(operation, path);
        });
        return target;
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
        queue.spend(faults.syncNanos(queue.now()));
    }

    /** Replaces the disk by an empty one. */
    void replace() {
        replaceBy(empty());
    }

    /** The disk's content, to {@link #restore} it back later. */
    Image currentImage() {
        return new Image(disk);
    }

    /** A copy of the disk's present content. */
    Image copyImage() {
        return new Image(disk.copy());
    }

    /** Replaces the disk by another. */
    void restore(Image other) {
        replaceBy(instrument(other.disk));
    }

    private void replaceBy(SimulatedDisk other) {
        earlierNoSpaceErrors += disk.noSpaceErrors();
        disk = other;
        earlierNoSpaceErrors -= disk.noSpaceErrors();
        limits.clear();
        disk.limitTo(Long.MAX_VALUE);
        flippedBit = null;
    }

    /** A power loss: data that are not durable may be lost. True if some were. */
    boolean losePower() {
        int lost = disk.crash(random);
        queue.trace().event(queue.now(), name, "files and directories that lost something: " + lost);
        if (lost > 0) lossyPowerFailures++;
        return lost > 0;
    }

    /** The number of power losses that lost data so far. */
    public long lossyPowerFailures() {
        return lossyPowerFailures;
    }

    /** Closes all files, because the process has ended. */
    void closeAll() {
        disk.closeAll();
    }

    /** Each sync takes up to {@code nanos} longer until the result is run. Several such faults add up. */
    public Runnable slowBy(long nanos) {
        faults.slowBy(nanos);
        return () -> faults.slowBy(-nanos);
    }

    /** The number of slow syncs so far. */
    public long slowSyncs() {
        return faults.slowSyncs();
    }

    /** The end of the last slow sync. It may be after the fault has healed, if a start did many syncs before. */
    public long slowUntilNanos() {
        return faults.slowUntilNanos();
    }

    /** From now on syncs of files do nothing, but report success. */
    public void ignoreSync() {
        ignoresSync = true;
    }

    boolean ignoresSync() {
        return ignoresSync;
    }

    /** Of a thousand operations {@code perMille} fail until the result is run. Several such faults add up. */
    public Runnable fail(int perMille) {
        faults.fail(perMille);
        return () -> faults.fail(-perMille);
    }

    /** Leaves only {@code bytesLeft} of free space until the result is run. Of several such faults the smallest number counts. */
    public Runnable fill(long bytesLeft) {
        long limit = disk.usedBytes() + bytesLeft;
        limits.add(limit);
        applyLimit();
        return () -> {
            limits.remove(limit);
            applyLimit();
        };
    }

    private void applyLimit() {
        disk.limitTo(limits.stream().mapToLong(Long::longValue).min().orElse(Long.MAX_VALUE));
    }

    /** The number of writes that failed for lack of space so far. */
    public long noSpaceErrors() {
        return earlierNoSpaceErrors + disk.noSpaceErrors();
    }

    /** The number of operations that failed so far, except for lack of space. */
    long ioErrors() {
        return faults.failures();
    }

    /** The number of operations that failed so far, for any reason. */
    long failures() {
        return ioErrors() + noSpaceErrors();
    }

    /** The time of the last failed operation. */
    long lastFailureNanos() {
        return Math.max(lastFailureNanos, disk.lastNoSpaceNanos());
    }

    // ---- bits

    /** Flips one bit while no process runs. False if there are no files, or if a bit is flipped already. */
    public boolean flipBit() {
        var bit = isCorrupt() ? null : disk.randomBit(random);
        if (bit == null) return false;
        flip(bit);
        flippedBit = bit;
        corruptByte = disk.byteOf(bit).orElseThrow();
        return true;
    }

    /**
     * Flips the bit back if its byte has not changed since {@link #flipBit}. The next start shows whether the files are good
     * again.
     */
    public void flipBack() {
        var bit = flippedBit;
        if (bit == null) return;
        var current = disk.byteOf(bit);
        if (current.isPresent() && current.getAsInt() == corruptByte) flip(bit);
    }

    private void flip(SimulatedDisk.Bit bit) {
        queue.trace().event(queue.now(), name, "turned over: " + bit);
        try {
            disk.flipBit(bit.file(), bit.position(), bit.bit());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** True from {@link #flipBit} until a member has opened its files or the disk was replaced. */
    public boolean isCorrupt() {
        return flippedBit != null;
    }

    /** A member has opened its files. A bit that is still flipped does no harm, or the checkers will find wrong data. */
    void onFilesOpened() {
        flippedBit = null;
    }
}
