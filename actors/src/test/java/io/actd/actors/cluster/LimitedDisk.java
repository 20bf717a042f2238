package io.actd.actors.cluster;

import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.SystemDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** The real disk, with the size and the free space that a test sets. */
final class LimitedDisk implements Disk {
    static final long AMPLE_MIB = 100_000;

    private final Disk real = new SystemDisk();
    volatile long totalMib = AMPLE_MIB;
    volatile long freeMib = AMPLE_MIB;

    @Override
    public long usableBytes(Path directory) {
        return freeMib << 20;
    }

    @Override
    public long totalBytes(Path path) {
        return totalMib << 20;
    }

    @Override
    public boolean exists(Path path) {
        return real.exists(path);
    }

    @Override
    public boolean isDirectory(Path path) {
        return real.isDirectory(path);
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        return real.list(directory);
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        real.createDirectories(directory);
    }

    @Override
    public DiskFile open(Path file) throws IOException {
        return real.open(file);
    }

    @Override
    public DiskFile openReadOnly(Path file) throws IOException {
        return real.openReadOnly(file);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        real.rename(from, to);
    }

    @Override
    public void delete(Path path) throws IOException {
        real.delete(path);
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        real.syncDirectory(directory);
    }
}
