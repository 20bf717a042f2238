package io.actd.persistence.backend.engine;

import io.actd.persistence.environment.Platform;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.fusesource.leveldbjni.JniDBFactory;
import org.iq80.leveldb.DB;
import org.iq80.leveldb.Options;
import org.iq80.leveldb.ReadOptions;
import org.iq80.leveldb.WriteOptions;

/** The supported storage libraries. A store can only be opened with the engine that created it. */
public enum StorageEngine {
    /** Starts faster and needs less memory, but has native code only for Linux with glibc on x86-64. */
    LEVELDB("LevelDB") {
        /**
         * leveldbjni 1.8 initializes each argument type on first use, which is not thread-safe, so this method uses all
         * of them.
         */
        @Override
        synchronized DB open(File directory, Options options) throws IOException {
            var db = JniDBFactory.factory.open(directory, options);
            try (var nothing = db.createWriteBatch()) {
                db.get(new byte[] {0}, new ReadOptions());
                db.write(nothing, new WriteOptions().sync(true));
                return db;
            } catch (Throwable e) {
                db.close();
                throw e;
            }
        }
    },
    ROCKSDB("RocksDB") {
        @Override
        DB open(File directory, Options options) {
            return RocksDbAdapter.open(directory, options);
        }
    };

    private final String displayName;

    StorageEngine(String displayName) {
        this.displayName = displayName;
    }

    abstract DB open(File directory, Options options) throws IOException;

    /** Returns the engine for new stores on this platform. */
    public static StorageEngine platformDefault() {
        return Platform.isGlibcOnAmd64() ? LEVELDB : ROCKSDB;
    }

    /** Returns the engine that created the store in a directory, or empty if there is no store. */
    public static Optional<StorageEngine> of(Path directory) {
        if (!directory.resolve("CURRENT").toFile().exists()) return Optional.empty();
        // Only RocksDB writes these files, and it can do without each of them.
        var ofRocksDb =
                directory.toFile().list((parent, name) -> name.equals("IDENTITY") || name.startsWith("OPTIONS-"));
        return Optional.of(ofRocksDb != null && ofRocksDb.length > 0 ? ROCKSDB : LEVELDB);
    }

    @Override
    public String toString() {
        return displayName;
    }
}
