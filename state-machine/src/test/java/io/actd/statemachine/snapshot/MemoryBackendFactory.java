package io.actd.statemachine.snapshot;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.split.BackendFactory;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.testkit.MemoryBackend;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;

/** In-memory backends, one per directory, that lose their unsynced writes in a simulated power loss. */
public final class MemoryBackendFactory implements BackendFactory {
    private final Map<Path, MemoryBackend> backends = new TreeMap<>();

    @Override
    public synchronized Backend open(Path directory, Environment environment) {
        var backend = backends.computeIfAbsent(directory, path -> new MemoryBackend());
        backend.reopen();
        return backend;
    }

    @Override
    public synchronized void delete(Path directory, Environment environment) throws IOException {
        backends.remove(directory);
        environment.disk().delete(directory);
    }

    public synchronized void crash() {
        backends.values().forEach(MemoryBackend::crash);
    }
}
