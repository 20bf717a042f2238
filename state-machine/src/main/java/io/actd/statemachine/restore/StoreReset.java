package io.actd.statemachine.restore;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.backend.engine.StorageEngine;
import io.actd.persistence.backend.split.BackendFactory;
import io.actd.persistence.backend.split.SplitBackend;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.UncheckedIo;
import io.actd.persistence.identity.DiskIdentity;
import io.actd.persistence.identity.Incarnation;
import io.actd.persistence.mvcc.revision.RevisionJumps;
import io.actd.persistence.mvcc.revision.RevisionRecords;
import io.actd.persistence.wal.Wal;
import io.actd.protocol.ExtensionApi;
import io.actd.protocol.Feature;
import io.actd.protocol.ServerVersion;
import io.actd.statemachine.snapshot.StoreDirectories;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Removes the keys and leases from the files of a stopped member, because the revision of a running one cannot go back.
 * The member keeps its ID, its vote, its place in the log and the users. Blocking I/O.
 *
 * <p>The applied entries are dropped from the WAL, so that no member replays the old data. The member also enters a new
 * cluster incarnation, so that neither a peer that has not been reset nor a backup mixes the two histories.
 *
 * @param backends opens a store with an engine
 */
@ExtensionApi
public record StoreReset(Function<Optional<StorageEngine>, BackendFactory> backends) {
    /** The part of the extension that has requested the reset. */
    @FunctionalInterface
    public interface Requester {
        /**
         * Chooses the records that the extension's bucket keeps, and returns the ID of the new incarnation.
         *
         * @param stored returns the value of a key in that bucket, or null
         * @param kept takes the key and the value of each
         * @throws IOException to refuse the reset
         */
        long prepare(Function<byte[], byte @Nullable []> stored, BiConsumer<byte[], byte[]> kept) throws IOException;
    }

    /** Resets the stores of a real process. */
    public static final StoreReset DEFAULT = new StoreReset(BackendFactory::of);

    // These markers let a start continue after a crash.
    private static final String REQUESTED = "reset-requested";
    private static final String PREPARED = "reset-prepared";

    private static final List<byte[]> REVISION_METADATA = List.of(
            RevisionRecords.SCHEDULED, RevisionRecords.FINISHED, RevisionRecords.PLACEHOLDER, RevisionJumps.RECORD);

    /**
     * Has the next start reset the member.
     *
     * @param work a directory of the extension in the member's directory {@code member}
     */
    public static void request(Environment environment, Path work) {
        UncheckedIo.run(() -> environment.disk().createDirectories(work.resolve(REQUESTED)));
    }

    /**
     * Carries out or completes a reset, if one was requested, and deletes the directory {@code work}.
     *
     * @param own the bucket of the extension
     */
    public void runIfRequested(Environment environment, Path work, Path walDir, Bucket own, Requester requester)
            throws IOException {
        var disk = environment.disk();
        if (!disk.exists(work)) return;
        var snapDir = work.resolveSibling("snap");
        if (disk.exists(work.resolve(REQUESTED))) {
            prepare(environment, snapDir, walDir, own, requester);
            disk.rename(work.resolve(REQUESTED), work.resolve(PREPARED));
            disk.syncDirectory(work);
        }
        if (disk.exists(work.resolve(PREPARED))) {
            replace(environment, snapDir);
            replace(environment, walDir);
        }
        disk.delete(work);
    }

    private void prepare(Environment environment, Path snapDir, Path walDir, Bucket own, Requester requester)
            throws IOException {
        var disk = environment.disk();
        disk.delete(sibling(snapDir, ".new"));
        disk.delete(sibling(walDir, ".new"));
        var wal = Wal.read(disk, walDir);
        var opened = new StoreDirectories(backends.apply(Optional.empty()), environment, snapDir).openFor(wal);
        try (var old = opened.backend();
                var store = new StoreBuilder(
                        environment,
                        sibling(snapDir, ".new"),
                        backends.apply(StorageEngine.of(snapDir.resolve(opened.name()))))) {
            for (var bucket : EnumSet.complementOf(EnumSet.of(Bucket.KEY, Bucket.LEASE, own))) {
                try (var records = old.scan(bucket, new byte[0], null)) {
                    while (records.next()) store.put(bucket, records.key(), records.value());
                }
            }
            store.removeIf(Bucket.META, key -> REVISION_METADATA.stream().anyMatch(name -> Arrays.equals(name, key)));
            long incarnationId =
                    requester.prepare(key -> old.get(own, key), (key, value) -> store.put(own, key, value));
            var applied = store.finish();
            WalTail.after(applied.index(), wal).writeTo(environment, sibling(walDir, ".new"), applied, null);

            var identity = DiskIdentity.of(environment, walDir);
            var next = nextIncarnation(identity.incarnation(), incarnationId, old);
            identity.withIncarnation(next, environment, walDir);
        }
    }

    private static Incarnation nextIncarnation(Incarnation before, long id, Backend store) {
        var version = store.get(Bucket.CLUSTER, SplitBackend.CLUSTER_VERSION);
        return version != null && ServerVersion.parse(RecordCodec.text(version)).has(Feature.INCARNATION_ORIGIN)
                ? before.afterReset(id)
                : new Incarnation(id, before.sinceMillis(), before.initialDisks());
    }

    private static void replace(Environment environment, Path directory) throws IOException {
        var disk = environment.disk();
        if (disk.exists(sibling(directory, ".new"))) {
            if (disk.exists(directory)) disk.rename(directory, sibling(directory, ".old"));
            disk.rename(sibling(directory, ".new"), directory);
            disk.syncDirectory(directory.resolveSibling("."));
        }
        environment.failpoints().hit("store-reset-after-rename");
        disk.delete(sibling(directory, ".old"));
    }

    private static Path sibling(Path path, String suffix) {
        return path.resolveSibling(path.getFileName() + suffix);
    }
}
