package io.actd.node.server;

import com.google.common.hash.Hashing;
import io.actd.extensions.Extensions;
import io.actd.extensions.api.TerminalText;
import io.actd.node.config.NodeConfig;
import io.actd.persistence.bbolt.BoltFile;
import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Platform;
import io.actd.persistence.environment.ProgressReporter.Unit;
import io.actd.persistence.identity.Incarnation;
import io.actd.persistence.identity.MemberIds;
import io.actd.persistence.wal.CorruptWalException;
import io.actd.persistence.wal.Wal;
import io.actd.persistence.wal.WalRecovery;
import io.actd.statemachine.StateExtension.NamedBucket;
import io.actd.statemachine.restore.EtcdStore;
import io.actd.statemachine.restore.StoreBuilder;
import io.actd.statemachine.restore.WalTail;
import io.actd.statemachine.snapshot.BoltSnapshot;
import io.actd.statemachine.snapshot.PlaceholderFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Converts a data directory that {@code etcdutl snapshot restore} has created, and keeps etcd's files unmodified. It
 * rejects a directory on which etcd has run, because that member's peers may still run etcd.
 *
 * <p>The data directory may be a mount point, so only its contents are renamed:
 *
 * <ol>
 *   <li>The new files are built in {@code member.part}, which is renamed to {@code member.new} once it is durable.
 *   <li>{@code member} is renamed to {@code member.etcd}. After a crash before this step the next start begins again;
 *       after it, the next start continues.
 *   <li>A WAL directory outside {@code member} is replaced likewise, and {@code member.new} is renamed to
 *       {@code member}.
 * </ol>
 */
final class EtcdDataDirConverter {
    private static final Logger log = LoggerFactory.getLogger(EtcdDataDirConverter.class);

    /** The suffix under which etcd's files are kept. */
    static final String ORIGINAL = ".etcd";

    private static final String INCOMPLETE = ".part";
    private static final String COMPLETE = ".new";

    private final NodeConfig config;
    private final Environment environment;
    private final Disk disk;
    private final Path member;
    private final Path walDir;

    EtcdDataDirConverter(NodeConfig config, Environment environment) {
        this.config = config;
        this.environment = environment;
        this.disk = environment.disk();
        this.member = config.dataDir().toAbsolutePath().normalize().resolve("member");
        this.walDir = config.walDir().toAbsolutePath().normalize();
    }

    /**
     * Rejects a directory that cannot be converted, and finishes a conversion that was interrupted between its renames.
     * Afterwards the WAL has the member's IDs, whether or not it is converted yet. Takes little time.
     */
    void prepare() throws StartupException {
        try {
            if (isEtcd()) readRestoredWal();
            else if (!disk.exists(member) && disk.exists(sibling(member, COMPLETE))) install();
        } catch (IOException | UncheckedIOException | CorruptWalException e) {
            throw failure(e);
        }
    }

    /** Converts the directory if it is etcd's. This copies the whole store, which may take minutes. */
    void convertIfNeeded() throws StartupException {
        try {
            if (isEtcd()) convert(readRestoredWal());
        } catch (IOException | UncheckedIOException | CorruptWalException e) {
            throw failure(e);
        }
    }

    private boolean isEtcd() {
        return PlaceholderFile.isEtcdStore(disk, member.resolve("snap"));
    }

    private StartupException failure(Exception cause) {
        return new StartupException(
                "cannot convert etcd's data directory \"" + config.dataDir() + "\": " + StartupException.reason(cause),
                cause);
    }

    private WalRecovery readRestoredWal() throws StartupException {
        var wal = Wal.exists(disk, walDir) ? Wal.read(disk, walDir) : null;
        if (wal != null && isUnusedRestore(wal)) return wal;
        throw new StartupException("data directory \"" + config.dataDir() + "\" belongs to etcd: actdutl import \""
                + config.dataDir() + "\" --data-dir NEW converts it for actd");
    }

    private void convert(WalRecovery wal) throws IOException {
        // A restored WAL has one segment. etcd and actd lock it while they use the directory.
        var segment = walDir.resolve(disk.list(walDir).stream()
                .filter(name -> name.endsWith(".wal"))
                .findFirst()
                .orElseThrow());
        try (var lock = disk.open(segment)) {
            if (!lock.tryLock()) throw new IOException(segment + " is locked by another process");
            var derived = derive(wal);
            var members = derived.members().stream()
                    .map(each -> MemberIds.hex(each.getID()) + "=" + String.join(",", each.getPeerURLsList()))
                    .toList();
            log.atInfo()
                    .addArgument(TerminalText.SHOWN)
                    .addKeyValue("data-dir", config.dataDir())
                    .addKeyValue("members", members)
                    .log("converting a data directory restored by etcdutl");
            build(wal, derived);
            environment.failpoints().hit("convert-before-original-renamed");
            if (Platform.IS_WINDOWS) lock.close(); // there the rename fails while any process has the file open
            keepOriginal(member);
            install();
        }
    }

    /**
     * Returns whether no member has run on this WAL since it was restored. A restore ends the log with a snapshot in
     * term 1 (spec FM-82). The first election starts term 2.
     */
    private static boolean isUnusedRestore(WalRecovery wal) {
        return wal.hardState().currentTerm() == 1
                && wal.entries().isEmpty()
                && wal.snapshot().index() > 0;
    }

    private EtcdStore derive(WalRecovery wal) throws IOException {
        try (var etcd = BoltFile.open(member.resolve("snap/db"))) {
            return EtcdStore.read(disk, etcd, member.resolve("snap"), wal);
        }
    }

    private void build(WalRecovery wal, EtcdStore derived) throws IOException {
        var part = sibling(member, INCOMPLETE);
        var newWal = walDir.startsWith(member) ? part.resolve(member.relativize(walDir)) : sibling(walDir, COMPLETE);
        disk.delete(sibling(member, COMPLETE));
        disk.delete(part);
        disk.delete(newWal);
        // Members restored from different data get different incarnations, and reject each other's messages.
        var data = Hashing.sha256().newHasher().putLong(wal.metadata().clusterId());
        try (var etcd = BoltFile.open(member.resolve("snap/db"));
                var store = new StoreBuilder(environment, part.resolve("snap"), config.backend())) {
            var buckets = NamedBucket.all(Extensions.state());
            var records = BoltSnapshot.withFeatureLevel(etcd, buckets, store::put);
            var progress = environment.startProgress("converting the data directory", Unit.BYTES, etcd.sizeBytes());
            for (var bucket : buckets) {
                etcd.read(bucket.name(), (key, value) -> {
                    records.put(bucket.bucket(), key, value);
                    progress.add(key.length + value.length);
                    if (bucket.content() == NamedBucket.Content.DATA) {
                        data.putBytes(key).putBytes(value);
                    }
                });
            }
            var applied = derived.finish(store);
            store.alarmWarnings().forEach(log::warn);
            var incarnation = new Incarnation(data.hash().asLong(), System.currentTimeMillis(), Map.of());
            WalTail.after(applied.index(), wal)
                    .inRecoveryTerm(environment.clock())
                    .writeTo(environment, newWal, applied, incarnation);
        }
        environment.failpoints().hit("convert-before-complete");
        disk.syncDirectory(part.resolve("snap"));
        disk.syncDirectory(part);
        rename(part, sibling(member, COMPLETE));
    }

    /** Renames the converted directories into place. It can be repeated after a crash before its last rename. */
    private void install() throws IOException {
        environment.failpoints().hit("convert-after-original-renamed");
        var newWal = sibling(walDir, COMPLETE);
        if (!walDir.startsWith(member) && disk.exists(newWal)) {
            if (disk.exists(walDir)) keepOriginal(walDir);
            rename(newWal, walDir);
        }
        environment.failpoints().hit("convert-before-last-rename");
        rename(sibling(member, COMPLETE), member);
        log.atInfo()
                .addKeyValue("kept-in", sibling(member, ORIGINAL))
                .log("converted the data directory; etcd's files may be deleted");
    }

    /** Renames a directory of etcd's to keep it, in place of any that was kept from an earlier restore. */
    private void keepOriginal(Path directory) throws IOException {
        disk.delete(sibling(directory, ORIGINAL));
        rename(directory, sibling(directory, ORIGINAL));
    }

    private void rename(Path from, Path to) throws IOException {
        disk.rename(from, to);
        disk.syncDirectory(to.resolveSibling("."));
    }

    private static Path sibling(Path path, String suffix) {
        return path.resolveSibling(path.getFileName() + suffix);
    }
}
