package io.actd.simulation.cluster;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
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

/** Tests that a power loss can lose unsynced data. Otherwise the simulation would check less than it claims. */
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
        open().write(ByteBuffer.allocate(10), position);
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
}
