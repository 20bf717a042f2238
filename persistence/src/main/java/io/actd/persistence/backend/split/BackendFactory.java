package io.actd.persistence.backend.split;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.engine.StorageEngine;
import io.actd.persistence.environment.Environment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** Opens the backends of a member, each in a separate directory. */
@FunctionalInterface
public interface BackendFactory {
    /** Opens production backends, and detects or chooses the storage engine. */
    BackendFactory NATIVE = of(Optional.empty());

    /**
     * Returns a factory of production backends.
     *
     * @param engine if empty, the engine that created the store, or the platform's default for a new store
     */
    static BackendFactory of(Optional<StorageEngine> engine) {
        return (directory, environment) -> SplitBackend.open(directory, environment, engine, false);
    }

    /** Like {@link #of}, for a caller that bulk-loads a new store and does not share the disk. */
    static BackendFactory forBulkLoad(Optional<StorageEngine> engine) {
        return (directory, environment) -> SplitBackend.open(directory, environment, engine, true);
    }

    /**
     * Opens the backend in an existing directory, or creates one there. Blocking I/O. The same directory may be opened
     * again once its previous backend is closed.
     *
     * @throws io.actd.persistence.backend.CorruptStoreException if a file is missing or damaged
     * @throws io.actd.persistence.backend.DiskFullException if the engine has too little space
     * @throws java.io.UncheckedIOException if the store is in use, or belongs to another engine or an unsupported
     *     release
     */
    Backend open(Path directory, Environment environment);

    /** Deletes a closed backend and its directory, if it exists. Blocking I/O. */
    default void delete(Path directory, Environment environment) throws IOException {
        environment.disk().delete(directory);
    }
}
