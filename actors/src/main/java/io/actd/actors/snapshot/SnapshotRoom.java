package io.actd.actors.snapshot;

import io.actd.persistence.environment.DiskSpace;
import java.util.function.Supplier;

/** The disk space for a received snapshot. Only the {@link SnapshotReceiver} updates it, and any thread may read it. */
public final class SnapshotRoom {
    private final Supplier<DiskSpace> disk;

    /** The size of the snapshot that the member needs but has rejected for lack of space; 0 if there is none. */
    volatile long awaitedBytes;

    /** Creates the room on the disk of the store, which {@code disk} measures. */
    public SnapshotRoom(Supplier<DiskSpace> disk) {
        this.disk = disk;
    }

    DiskSpace measure() {
        return disk.get();
    }

    /**
     * Returns the further space that a rejected snapshot needs; 0 if there is no such snapshot, or it fits now.
     * Blocking I/O.
     */
    public long missingBytes() {
        long bytes = awaitedBytes;
        return bytes == 0 ? 0 : measure().missingFor(bytes);
    }
}
