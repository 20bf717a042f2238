package io.actd.simulation.cluster;

import io.actd.persistence.environment.Disk;
import io.actd.simulation.scheduler.VirtualProcess;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/** One process's view of its host's disk. Once the process is dead, all operations fail. */
final class ProcessDisk implements Disk {
    private final Disk disk;
    private final VirtualProcess process;
    private final FaultyDisk hardware;

    ProcessDisk(Disk disk, VirtualProcess process, FaultyDisk hardware) {
        this.disk = disk;
        this.process = process;
        this.hardware = hardware;
    }

    private Disk alive() throws IOException {
        if (!process.isAlive()) throw new IOException("the process has died");
        return disk;
    }

    @Override
    public boolean exists(Path path) {
        return disk.exists(path);
    }

    @Override
    public boolean isDirectory(Path path) {
        return disk.isDirectory(path);
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        return alive().list(directory);
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        alive().createDirectories(directory);
    }

    @Override
    public DiskFile open(Path file) throws IOException {
        return new ProcessFile(alive().open(file), file);
    }

    @Override
    public DiskFile openReadOnly(Path file) throws IOException {
        return new ProcessFile(alive().openReadOnly(file), file);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        alive().rename(from, to);
    }

    @Override
    public void delete(Path path) throws IOException {
        alive().delete(path);
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        alive().syncDirectory(directory);
    }

    @Override
    public long usableBytes(Path directory) throws IOException {
        return alive().usableBytes(directory);
    }

    private final class ProcessFile implements DiskFile {
        private final DiskFile file;
        private final Path path;

        ProcessFile(DiskFile file, Path path) {
            this.file = file;
            this.path = path;
        }

        private DiskFile alive() throws IOException {
            ProcessDisk.this.alive();
            return file;
        }

        @Override
        public long size() throws IOException {
            return alive().size();
        }

        @Override
        public int read(ByteBuffer into, long position) throws IOException {
            return alive().read(into, position);
        }

        @Override
        public void write(ByteBuffer bytes, long position) throws IOException {
            alive().write(bytes, position);
        }

        @Override
        public void sync() throws IOException {
            if (hardware.ignoresSync()) hardware.waitForSync();
            else hardware.sync(alive(), path);
        }

        @Override
        public void truncate(long size) throws IOException {
            alive().truncate(size);
        }

        @Override
        public void preallocate(long size) throws IOException {
            alive().preallocate(size);
        }

        @Override
        public boolean tryLock() throws IOException {
            return alive().tryLock();
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }
}
