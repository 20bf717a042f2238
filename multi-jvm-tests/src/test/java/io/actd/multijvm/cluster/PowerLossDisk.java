package io.actd.multijvm.cluster;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.server.ExternalCommand;
import java.io.Closeable;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * A disk for one member that loses all data that was not synced when its power fails. It is an ext4 file system in a
 * file, mounted through a loop device; only root can mount it.
 */
final class PowerLossDisk implements Closeable {
    private static final long BYTES = 2L << 30; // the file is sparse: only used blocks take space

    /** Shuts ext4 down without writing its journal, as ext4's own crash tests do: EXT4_IOC_SHUTDOWN with NOLOGFLUSH. */
    private static final String SHUTDOWN_SCRIPT =
            "$how = pack('L', 2); open(D, '<', $ARGV[0]) && ioctl(D, 0x8004587d, $how) or die $!";

    private final Path directory;
    private final Path image;

    private PowerLossDisk(Path directory, Path image) {
        this.directory = directory;
        this.image = image;
    }

    /** Whether this process may mount such a disk. */
    static boolean isPossible() {
        return SmallDisk.isPossible()
                && Files.exists(Path.of("/dev/loop-control"))
                && succeeds("sh", "-c", "command -v mkfs.ext4 perl");
    }

    /** @param image the file for the disk's content, which must not exist yet */
    static PowerLossDisk mount(Path directory, Path image) {
        try (var file = new RandomAccessFile(image.toFile(), "rw")) {
            file.setLength(BYTES);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        SmallDisk.runOrFail("mkfs.ext4", "-q", "-F", image.toString());
        PowerLossDisk disk = new PowerLossDisk(directory, image);
        disk.mount();
        return disk;
    }

    private void mount() {
        SmallDisk.runOrFail("mount", "-o", "loop", image.toString(), directory.toString());
    }

    /** Cuts the power: from now on every write and every sync fails. */
    void cutPower() {
        SmallDisk.runOrFail("perl", "-e", SHUTDOWN_SCRIPT, directory.toString());
    }

    /** Mounts the disk again, with the synced data only. No process may have a file open on it. */
    void remount() {
        close();
        mount();
    }

    @Override
    public void close() {
        Await.until("nobody uses " + directory, () -> succeeds("umount", directory.toString()));
    }

    private static boolean succeeds(String... args) {
        return ExternalCommand.run(List.of(args), Map.of(), "").exitCode() == 0;
    }
}
