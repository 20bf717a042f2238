package io.actd.persistence.backend;

import io.actd.persistence.environment.Environment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** Opens the engines of a member, each in a directory of its own. */
@FunctionalInterface
public interface BackendFactory {
    /** The engine of a real member. */
    BackendFactory NATIVE = of(Optional.empty());

    /** The same for a tool that fills a new store and has the disk to itself. */
    BackendFactory BULK_LOAD =
            (directory, environment) -> SplitBackend.open(directory, environment, Optional.empty(), true);

    /** @param engine empty: the library that made the store; for a new store, the best library for this machine */
    static BackendFactory of(Optional<StorageEngine> engine) {
        return (directory, environment) -> SplitBackend.open(directory, environment, engine, false);
    }

    /**
     * Opens the engine in a directory, which must exist, or makes a new one there. Blocking I/O; may be called again for the same
     * directory once the engine before was closed.
     */
    Backend open(Path directory, Environment environment);

    /** Removes a closed engine with its directory; missing is fine. Blocking I/O. */
    default void delete(Path directory, Environment environment) throws IOException {
        environment.disk().delete(directory);
    }
}
