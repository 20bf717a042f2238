package io.actd.node.server;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.actd.extensions.api.ConfigException;
import io.actd.node.config.InitialClusterFlags;
import io.actd.node.config.NodeConfig;
import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.Platform;
import io.actd.persistence.environment.SystemDisk;
import io.actd.persistence.identity.DiskIdentity;
import io.actd.persistence.identity.MarkerFile;
import io.actd.persistence.wal.CorruptWalException;
import io.actd.persistence.wal.Wal;
import io.actd.persistence.wal.WalMetadata;
import io.actd.persistence.wal.WalWriteException;
import io.actd.raft.LogRollbackException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates, checks and reserves the data directory before any file in it is opened (spec OP-23, OP-32). */
final class DataDir {
    private static final Logger log = LoggerFactory.getLogger(DataDir.class);
    /** The suffix under which the files of a replaced disk are kept. */
    private static final String REPLACED = ".replaced";

    private static final List<String> KNOWN =
            List.of("member", "member" + REPLACED, "member" + EtcdDataDirConverter.ORIGINAL, "fixtures", "lost+found");

    /** The real paths of the data directories that members of this process use. */
    private static final Set<Path> CLAIMED = ConcurrentHashMap.newKeySet();

    private DataDir() {}

    /**
     * Durably creates the directory with mode 0700 if it is missing, or warns about wider permissions and unknown
     * files. Then reserves it for one member of this process, until the result is run. File locks cannot do that: a
     * second member that merely opens and closes a file would release the process's lock on it (POSIX {@code fcntl}).
     */
    static Runnable claim(Path dataDir) throws StartupException {
        try {
            if (Files.isDirectory(dataDir)) inspect(dataDir);
            else new SystemDisk().createDirectories(dataDir);
            if (!Files.isWritable(dataDir)) throw new AccessDeniedException(dataDir.toString());
            var real = dataDir.toRealPath();
            if (CLAIMED.add(real)) return () -> CLAIMED.remove(real);
            throw new StartupException(
                    "data directory \"" + dataDir + "\" is locked by another member in this process");
        } catch (IOException e) {
            throw new StartupException("cannot access data directory \"" + dataDir + "\": " + reason(e), e);
        }
    }

    private static String reason(IOException failure) {
        return switch (failure) {
            case FileAlreadyExistsException e -> "not a directory";
            case AccessDeniedException e -> "permission denied";
            case FileSystemException e when e.getReason() != null -> e.getReason();
            default -> failure.toString();
        };
    }

    private static void inspect(Path dataDir) throws StartupException, IOException {
        if (Files.isDirectory(dataDir.resolve("proxy"))) {
            throw new StartupException("data directory \"" + dataDir + "\" holds a \"proxy\" directory: "
                    + "it belonged to a v2 proxy, which is no longer supported");
        }
        try (var names = Files.list(dataDir)) {
            for (var name : names.map(p -> p.getFileName().toString()).sorted().toList()) {
                if (KNOWN.contains(name)) continue;
                log.atWarn()
                        .addKeyValue("filename", name)
                        .addKeyValue("data-dir", dataDir)
                        .log("found invalid file under data directory");
            }
        }
        if (Platform.IS_WINDOWS) return;
        var permissions = PosixFilePermissions.toString(Files.getPosixFilePermissions(dataDir));
        if (!permissions.endsWith("------")) {
            log.atWarn()
                    .addKeyValue("data-dir", dataDir)
                    .addKeyValue("permission", permissions)
                    .addKeyValue("recommended-permission", "rwx------")
                    .log("check file permission");
        }
    }

    /**
     * Renames the WAL and the store so that the operator can inspect them, replacing files set aside earlier. Durable
     * once the new WAL is.
     *
     * @throws UncheckedIOException if that fails
     */
    static void setAside(NodeConfig config) {
        var member = config.dataDir().resolve("member");
        try {
            setAside(member);
            if (!config.walDir().startsWith(member)) setAside(config.walDir());
        } catch (IOException e) {
            throw new UncheckedIOException("cannot set aside the files in " + config.dataDir() + ": " + reason(e), e);
        }
    }

    private static void setAside(Path files) throws IOException {
        var aside = files.resolveSibling(files.getFileName() + REPLACED);
        if (Files.exists(aside)) MoreFiles.deleteRecursively(aside, RecursiveDeleteOption.ALLOW_INSECURE);
        if (!Files.exists(files)) return;
        Files.move(files, aside);
        log.atWarn()
                .addKeyValue("kept-in", aside)
                .log("set aside the files of a disk that was replaced; they may be deleted");
    }

    /**
     * Rejects flags that contradict a restore. Once the member has served clients, they are ignored as on any restart.
     */
    static void checkRestored(Disk disk, NodeConfig config) throws ConfigException {
        var restored = MarkerFile.RESTORED.read(disk, config.dataDir());
        if (restored.isEmpty()) return;
        InitialClusterFlags.checkRestored(config, restored.get());
        // A restore numbers the entries from the start, so the old WAL may seem to continue the new store.
        var expected = DiskIdentity.read(disk, config.dataDir().resolve("member/wal"));
        var actual = DiskIdentity.read(disk, config.walDir());
        if (expected != null && (actual == null || actual.disk() != expected.disk())) {
            throw new ConfigException(
                    "--wal-dir " + config.walDir() + " does not belong to the restored directory " + config.dataDir()
                            + ": use the WAL that actdutl created with it, and the disk.json beside that WAL");
        }
    }

    /**
     * Fails a start without a WAL if there is a store. A store is created after its WAL, so it shows that this is not
     * the first start.
     */
    static void requireNoStore(NodeConfig config) throws StartupException {
        var stores = stores(config);
        if (stores.isEmpty()) return;
        var snapDir = stores.getFirst().getParent();
        throw StartupException.because(
                new LogRollbackException("there is a store in " + snapDir + ", but no WAL in " + config.walDir()));
    }

    /** Returns the paths of the stores in the data directory, which need not exist. */
    static List<Path> stores(NodeConfig config) {
        var snapDir = config.dataDir().resolve("member").resolve("snap");
        var names = snapDir.toFile().list((parent, name) -> name.startsWith("db"));
        return names == null
                ? List.of()
                : Stream.of(names).map(snapDir::resolve).toList();
    }

    /** Returns the metadata of the WAL if one exists, in which case this is a restart (spec OP-32, OP-37). */
    static Optional<WalMetadata> readWalMetadata(Disk disk, Path walDir) throws StartupException {
        try {
            return Wal.exists(disk, walDir) ? Optional.of(Wal.readMetadata(disk, walDir)) : Optional.empty();
        } catch (WalWriteException | CorruptWalException e) {
            throw new StartupException(String.valueOf(e.getMessage()), e);
        }
    }
}
