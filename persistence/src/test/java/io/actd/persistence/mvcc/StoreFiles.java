package io.actd.persistence.mvcc;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.blob.BlobBackend;
import io.actd.persistence.backend.split.SplitBackend;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.mvcc.checkpoint.IndexCheckpoint;
import io.actd.persistence.testkit.MemoryBackend;
import io.actd.persistence.testkit.SimulatedDisk;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Random;

/** The files of a store on a simulated disk: blob files and a checkpoint, with the two databases in memory. */
public final class StoreFiles {
    public static final Path DIRECTORY = Path.of("/store");
    public static final Path CHECKPOINT =
            DIRECTORY.resolve(SplitBackend.CHECKPOINT).resolve(IndexCheckpoint.NAME);
    public static final Path BLOBS = DIRECTORY.resolve(BlobBackend.BLOBS);

    public final SimulatedDisk disk = new SimulatedDisk();
    private final Map<Path, MemoryBackend> databases = new HashMap<>();
    private final Random random;
    private final BlobBackend.Sizes sizes;
    private long nanos;

    /**
     * Advances whenever it is read, so that work that is limited by time takes many steps, and always the same ones.
     */
    private final Clock clock = new Clock() {
        @Override
        public long nanoTime() {
            nanos += Duration.ofMillis(17).toNanos();
            return nanos;
        }

        @Override
        public long epochMillis() {
            return 0;
        }

        @Override
        public void schedule(Duration delay, Runnable task) {
            throw new UnsupportedOperationException();
        }
    };

    public StoreFiles(Random random, BlobBackend.Sizes sizes) {
        this.random = random;
        this.sizes = sizes;
    }

    /** Opens the store. Each of its crashes is a power loss. */
    public RecoverableStore open() {
        var environment = new Environment(clock, disk, random, new Failpoints());
        return new RecoverableStore(environment, openBackend(environment), previous -> {
            disk.crash(random);
            databases.values().forEach(MemoryBackend::crash);
            return openBackend(environment);
        });
    }

    private Backend openBackend(Environment environment) {
        return SplitBackend.open(
                DIRECTORY, path -> databases.computeIfAbsent(path, unused -> new MemoryBackend()), environment, sizes);
    }

    /** Returns the database of the revisions of the open store. It has pointers in place of large values. */
    public Backend revisions() {
        return Objects.requireNonNull(databases.get(DIRECTORY.resolve(SplitBackend.REVISIONS)));
    }

    /** Writes the checkpoint that is due, if there is one. */
    public void saveCheckpoint(MvccStore store) {
        for (long delay = store.checkpoint().delayNanos();
                delay >= 0;
                delay = store.checkpoint().delayNanos()) {
            nanos += delay;
            store.checkpoint().step();
        }
    }
}
