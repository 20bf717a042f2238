package io.actd.simulation.cluster;

import io.actd.persistence.backend.blob.BlobBackend;
import io.actd.persistence.backend.split.SplitBackend;
import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.Disk.DiskFile;
import io.actd.persistence.testkit.SimulatedDisk;
import io.actd.simulation.scheduler.RunQueue;
import io.actd.simulation.scheduler.VirtualProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The disk of one host. It can be slow, failing or full, have a flipped bit, or ignore syncs. */
public final class FaultyDisk implements SimulatedDisk.Time {
    /** The content of a disk that is not attached to a host. */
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
    private boolean wasCorrupted;
    private boolean hasDamagedStore;
    private long busyUntilNanos;
    private long slowWalNanos;
    private int corruptByte;
    private Runnable restoreUnreadBit = () -> {};
    private int interruptedTransfers;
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
     * Runs {@code action} before the disk operation with this number, counted from the empty disk. If this disk has
     * already had more operations, it applies to the next empty disk. A negative number disarms it.
     */
    void atOperation(int number, Runnable action) {
        lastOperation = number;
        atLastOperation = action;
    }

    /** Returns the view of the disk for one process. */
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
        busyUntilNanos = Math.max(busyUntilNanos, queue.now());
    }

    /** Returns whether a sync is in progress. The disk may then show changes that the process has yet to make. */
    public boolean isSyncing() {
        return queue.now() <= busyUntilNanos;
    }

    /** Replaces the disk by an empty one. */
    void replace() {
        replaceBy(empty());
    }

    /** Returns the disk's content without copying it, to {@link #restore} it after a {@link #replace}. */
    Image currentImage() {
        return new Image(disk);
    }

    /** Returns a copy of the disk's current content. */
    Image copyImage() {
        return new Image(disk.copy());
    }

    /** Replaces the disk's content with an image. */
    void restore(Image other) {
        replaceBy(instrument(other.disk));
    }

    private void replaceBy(SimulatedDisk other) {
        earlierNoSpaceErrors += disk.noSpaceErrors();
        disk = other;
        earlierNoSpaceErrors -= disk.noSpaceErrors();
        limits.clear();
        disk.limitTo(Long.MAX_VALUE);
        restoreUnreadBit = () -> {};
        flippedBit = null;
    }

    /** Simulates a power loss, in which unsynced data may be lost. Returns whether any was. */
    boolean losePower() {
        int lost = disk.crash(random);
        queue.trace().event(queue.now(), name, "files and directories that lost data: " + lost);
        if (lost > 0) lossyPowerFailures++;
        return lost > 0;
    }

    /** The number of power losses that lost data so far. */
    public long lossyPowerFailures() {
        return lossyPowerFailures;
    }

    /** Closes all files, as the exit of a process does. */
    void closeAll() {
        disk.closeAll();
    }

    /** Makes each sync take up to {@code nanos} longer until the returned action is run. Overlapping faults add up. */
    public Runnable slowBy(long nanos) {
        faults.slowBy(nanos);
        return () -> faults.slowBy(-nanos);
    }

    /** Like {@link #slowBy}, but only for the files of the WAL. */
    public Runnable slowWalBy(long nanos) {
        slowWalNanos += nanos;
        return () -> slowWalNanos -= nanos;
    }

    void sync(DiskFile file, Path path) throws IOException {
        var undo = slowBy(isIn("wal", path) ? slowWalNanos : 0);
        try {
            file.sync();
        } finally {
            undo.run();
        }
    }

    /** The number of slow syncs so far. */
    public long slowSyncs() {
        return faults.slowSyncs();
    }

    /** The end of the last slow sync. It may be after the fault has healed, if a startup did many syncs in a row. */
    public long slowUntilNanos() {
        return faults.slowUntilNanos();
    }

    /** Makes file syncs report success without doing anything. */
    public void ignoreSync() {
        ignoresSync = true;
    }

    boolean ignoresSync() {
        return ignoresSync;
    }

    /**
     * Makes {@code perMille} of every thousand operations fail until the returned action is run. Overlapping faults add
     * up.
     */
    public Runnable fail(int perMille) {
        faults.fail(perMille);
        return () -> faults.fail(-perMille);
    }

    /**
     * Leaves only {@code bytesLeft} of free space until the returned action is run. Of overlapping faults, the lowest
     * limit applies.
     */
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

    // ---- corruption

    /** Picks a place for this kind of damage. Returns null if there is no such file. */
    public @Nullable FileDamage pick(FileDamage.Kind kind) {
        boolean inEngine = kind == FileDamage.Kind.FLIPPED_BIT_IN_ENGINE;
        var bit = disk.randomBit(
                random, path -> inEngine ? path.endsWith(FileBackend.NAME) : isIn(BlobBackend.BLOBS, path));
        return bit == null ? null : new FileDamage(kind, bit);
    }

    /** Damages the store, which the cluster must repair without an operator. */
    public void damage(FileDamage damage) {
        queue.trace().event(queue.now(), name, "damaged: " + damage);
        damage.applyTo(disk);
        hasDamagedStore = true;
        wasCorrupted = true;
    }

    /** Returns true from {@link #damage} until {@link #onStoreHealed}. */
    public boolean hasDamagedStore() {
        return hasDamagedStore;
    }

    /** Records that the store is intact again. */
    public void onStoreHealed() {
        hasDamagedStore = false;
    }

    /**
     * Flips a random bit outside the blob files; call while no process runs. Returns false if there are no files, or a
     * bit is already flipped.
     *
     * @param alsoInEngine whether the bit may be in a file of the storage engine
     */
    public boolean flipBit(boolean alsoInEngine) {
        if (isCorrupt()) return false;
        var checkpointBit = disk.randomBit(random, path -> isIn(SplitBackend.CHECKPOINT, path));
        var bit = checkpointBit != null && random.nextInt(4) == 0
                ? checkpointBit
                : disk.randomBit(
                        random,
                        path -> !isIn(BlobBackend.BLOBS, path) && (alsoInEngine || !path.endsWith(FileBackend.NAME)));
        if (bit == null) return false;
        flip(bit);
        flippedBit = bit;
        wasCorrupted = true;
        corruptByte = disk.byteOf(bit).orElseThrow();
        return true;
    }

    /**
     * Flips a bit in the newest store of a member that has crashed while it received a snapshot into that store. The
     * disk does not count as corrupt, because the member must recover by itself. Successive calls damage a blob file,
     * nothing, any file, and nothing again. Only the damage in a blob file is found after the transfer has resumed.
     */
    void maybeDamageNewestStore(Path stores) {
        int turn = interruptedTransfers++ % 4;
        if (turn % 2 == 1) return;
        try {
            var newest = stores.resolve(disk.copy().list(stores).getLast()); // the copy has no faults
            var damaged = turn == 0 ? newest.resolve(BlobBackend.BLOBS) : newest;
            var bit = disk.randomBit(random, path -> path.startsWith(damaged));
            if (bit != null) flip(bit);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Flips the bit back, unless its byte has changed since {@link #flipBit}. The next start shows whether the files
     * are intact.
     */
    public void flipBack() {
        if (flippedBit != null) flipBack(flippedBit, corruptByte);
    }

    private void flipBack(SimulatedDisk.Bit bit, int flipped) {
        var current = disk.byteOf(bit);
        if (current.isPresent() && current.getAsInt() == flipped) flip(bit);
    }

    private static boolean isIn(String directory, Path file) {
        var parent = file.getParent();
        return parent != null && parent.endsWith(directory);
    }

    private void flip(SimulatedDisk.Bit bit) {
        queue.trace().event(queue.now(), name, "flipped: " + bit);
        try {
            disk.flipBit(bit.file(), bit.position(), bit.bit());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Returns whether {@link #flipBit} or {@link #damage} has ever succeeded. A member may find the damage long after
     * it has opened its files.
     */
    public boolean wasCorrupted() {
        return wasCorrupted;
    }

    /** Returns true from {@link #flipBit} until a member has opened its files or the disk was replaced. */
    public boolean isCorrupt() {
        return flippedBit != null;
    }

    /**
     * Records that a member has opened its files. A bit that is still flipped is harmless, or the checkers will find
     * wrong data.
     */
    void onFilesOpened() {
        var bit = flippedBit;
        int flipped = corruptByte;
        if (bit != null && isInFinishedSegment(bit)) restoreUnreadBit = () -> flipBack(bit, flipped);
        flippedBit = null;
    }

    /**
     * Repairs an old segment of the WAL that the last start did not read. The next start may read it, and rightly fail.
     */
    void beforeStart() {
        restoreUnreadBit.run();
        restoreUnreadBit = () -> {};
    }

    private boolean isInFinishedSegment(SimulatedDisk.Bit bit) {
        if (!bit.file().toString().endsWith(".wal")) return false;
        Predicate<Path> isLater = path -> path.toString().endsWith(".wal") && path.compareTo(bit.file()) > 0;
        return disk.randomBit(new SplittableRandom(0), isLater) != null;
    }
}
