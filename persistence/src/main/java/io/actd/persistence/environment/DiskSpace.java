package io.actd.persistence.environment;

import java.nio.file.Path;

/** One measurement of the free space of a disk, with the reserve that a member keeps free there. */
public record DiskSpace(Path directory, long usableBytes, long reserveBytes) {
    /** The default reserve. On a small volume it is lowered to a quarter of the volume. */
    private static final long DEFAULT_RESERVE_BYTES = 256L << 20;

    /** The member exits if LevelDB cannot write its tables, which need up to half of this. */
    private static final long MIN_RESERVE_BYTES = 128L << 20;

    /**
     * Measures the disk of an existing directory. Blocking I/O.
     *
     * @param configuredBytes the value of {@code --disk-reserve-bytes}; with 0, the space counts as unlimited
     * @throws java.io.UncheckedIOException if the free space cannot be determined
     */
    public static DiskSpace of(Disk disk, Path directory, long configuredBytes) {
        if (configuredBytes == 0) return new DiskSpace(directory, Long.MAX_VALUE, 0);
        long reserve = configuredBytes == DEFAULT_RESERVE_BYTES
                ? Math.min(configuredBytes, disk.totalBytes(directory) / 4)
                : configuredBytes;
        long free =
                UncheckedIo.get("cannot determine the free space in " + directory, () -> disk.usableBytes(directory));
        return new DiskSpace(directory, free, Math.max(reserve, MIN_RESERVE_BYTES));
    }

    /** Returns the free space above the reserve, which is negative if the reserve is in use. */
    public long spareBytes() {
        return usableBytes - reserveBytes;
    }

    /**
     * Returns how much must be freed so that this many bytes fit, and a tenth more than the reserve remains; 0 if they
     * fit.
     */
    public long missingFor(long bytes) {
        return Math.max(0, bytes + reserveBytes / 10 - spareBytes());
    }
}
