package io.actd.simulation.cluster;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.persistence.environment.Disk;
import io.actd.simulation.scheduler.RunQueue;
import io.actd.simulation.scheduler.Trace;
import io.actd.simulation.scheduler.VirtualProcess;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Tests overlapping faults of one disk, which end independently, and power losses. */
class FaultyDiskTest {
    private static final int TRIES = 40;
    private static final long HOUR = 3_600_000_000_000L;

    private final SplittableRandom random = new SplittableRandom(1);
    private final RunQueue queue = new RunQueue(random.split(), new Trace(null));
    private final FaultyDisk disk = new FaultyDisk("m1", queue, random.split(), (operation, path) -> {});

    private final VirtualProcess process = new VirtualProcess("m1", queue, 1);

    private Disk.DiskFile open() throws IOException {
        return disk.of(process).open(Path.of("/file"));
    }

    private void write(int position) throws IOException {
        open().write(new ByteBuffer[] {ByteBuffer.allocate(10)}, position);
    }

    @Test
    void overlappingSpaceLimits_smallestApplies() throws IOException {
        write(0);
        var fifteen = disk.fill(15);
        var five = disk.fill(5);
        assertThrows(IOException.class, () -> write(10));
        five.run();
        write(10);
        assertThrows(IOException.class, () -> write(20));
        fifteen.run();
        write(20);
        assertEquals(2, disk.noSpaceErrors());
    }

    @Test
    void replacedDisk_ignoresLimitsOfOldDisk() throws IOException {
        var none = disk.fill(0);
        assertThrows(IOException.class, () -> write(0));
        disk.replace();
        write(0);
        var ten = disk.fill(10);
        none.run();
        write(10);
        assertThrows(IOException.class, () -> write(20));
        ten.run();
        write(20);
    }

    @Test
    void overlappingErrorRates_addUp() {
        var rare = disk.fail(1);
        var always = disk.fail(999);
        assertThrows(IOException.class, this::open);
        always.run();
        rare.run();
        for (int i = 0; i < 100; i++) assertDoesNotThrow(this::open);
    }

    /** The time matters, because a member's exit is attributed to its disk only shortly after a failure. */
    @Test
    void ioOrNoSpaceError_recordsFailureTime() {
        advanceTime(HOUR);
        var full = disk.fill(0);
        assertThrows(IOException.class, () -> write(0));
        assertEquals(HOUR, disk.lastFailureNanos());
        full.run();
        advanceTime(HOUR);
        disk.fail(1000);
        assertThrows(IOException.class, this::open);
        assertEquals(2 * HOUR, disk.lastFailureNanos());
    }

    @Test
    void powerLoss_countsOnlyIfDataWasLost() {
        assertEquals(0, lossyPowerFailures(() -> {}, HOUR));
        int lossy = lossyPowerFailures(() -> write(0), HOUR);
        assertTrue(lossy > 0 && lossy < TRIES, "lost data: " + lossy);
        assertEquals(lossy, disk.lossyPowerFailures());
    }

    @Test
    void powerLossDuringSync_mayLoseData() {
        DiskAction writeAndSync = () -> {
            write(0);
            open().sync();
        };
        assertTrue(lossyPowerFailures(writeAndSync, 1) > 0);
        assertEquals(0, lossyPowerFailures(writeAndSync, HOUR));
    }

    @FunctionalInterface
    private interface DiskAction {
        void run() throws IOException;
    }

    /** Counts the power losses that lose data, each {@code nanosLater} after {@code action} on an empty file. */
    private int lossyPowerFailures(DiskAction action, long nanosLater) {
        int lossy = 0;
        for (int i = 0; i < TRIES; i++) {
            disk.replace();
            step(() -> {
                open();
                disk.of(process).syncDirectory(Path.of("/"));
            });
            advanceTime(HOUR);
            step(action);
            advanceTime(nanosLater);
            if (disk.losePower()) lossy++;
        }
        return lossy;
    }

    private void step(DiskAction action) {
        process.submit("act", () -> assertDoesNotThrow(action::run));
        assertTrue(queue.step(queue.now()));
    }

    private void advanceTime(long nanos) {
        assertFalse(queue.step(queue.now() + nanos));
    }

    @Test
    void overlappingSlowdowns_endIndependently() throws IOException {
        assertFalse(isSlow());
        var second = disk.slowBy(1_000_000_000L);
        var hour = disk.slowBy(3_600_000_000_000L);
        hour.run();
        assertTrue(isSlow());
        second.run();
        assertFalse(isSlow());
        assertEquals(1, disk.slowSyncs());
    }

    private boolean isSlow() throws IOException {
        long before = queue.now();
        open().sync();
        return queue.now() - before > 100_000_000L;
    }
}
