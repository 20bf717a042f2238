package io.actd.statemachine.snapshot;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.blob.BlobBackend;
import io.actd.persistence.backend.split.BackendFactory;
import io.actd.persistence.backend.split.SplitBackend;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.testkit.MemoryBackend;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;

/**
 * Stores with small blob files on the environment's disk. Their databases are in memory, and lose their unsynced writes
 * in a simulated power loss.
 */
public final class MemoryBackendFactory implements BackendFactory {
    private static final BlobBackend.Sizes SIZES = new BlobBackend.Sizes(30, 20_000, 1 << 20);

    private final Map<Path, MemoryBackend> backends = new TreeMap<>();

    @Override
    public synchronized Backend open(Path directory, Environment environment) {
        return SplitBackend.open(directory, this::openDatabase, environment, SIZES);
    }

    private Backend openDatabase(Path directory) {
        var backend = backends.computeIfAbsent(directory, path -> new MemoryBackend());
        backend.reopen();
        return backend;
    }

    @Override
    public synchronized void delete(Path directory, Environment environment) throws IOException {
        backends.keySet().removeIf(path -> path.startsWith(directory));
        environment.disk().delete(directory);
    }

    @Override
    public synchronized void deleteRecords(Path directory, Environment environment) throws IOException {
        backends.keySet().removeIf(path -> path.startsWith(directory));
        BackendFactory.super.deleteRecords(directory, environment);
    }

    public synchronized void crash() {
        backends.values().forEach(MemoryBackend::crash);
    }
}
