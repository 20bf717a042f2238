package io.actd.extensions.standby;

import io.actd.actors.member.MemberConfig;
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
import io.actd.protocol.Feature;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.extension.StandbyState.Phase;
import io.actd.statemachine.restore.StoreBuilder;
import io.actd.statemachine.restore.WalTail;
import io.actd.statemachine.snapshot.StoreDirectories;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Removes the keys and leases from the files of a stopped member, because the revision of a running one cannot go back.
 * The member keeps its ID, its vote, its place in the log and the users. Blocking I/O.
 *
 * <p>The applied entries are dropped from the WAL, so that no member replays the old data. The member also enters a new
 * cluster incarnation, so that neither a peer that has not been reset nor a backup mixes the two histories.
 */
record StoreReset(
        MemberConfig config, Environment environment, Function<Optional<StorageEngine>, BackendFactory> backends) {
    // These markers let a start continue after a crash.
    private static final String REQUESTED = "reset-requested";
    private static final String PREPARED = "reset-prepared";

    private static final List<byte[]> REVISION_METADATA = List.of(
            RevisionRecords.SCHEDULED, RevisionRecords.FINISHED, RevisionRecords.PLACEHOLDER, RevisionJumps.RECORD);

    /** Returns the directory for the temporary files of a standby, which each start deletes. */
    static Path workDirectory(MemberConfig config) {
        return config.dataDir().resolve("member").resolve("standby");
    }

    /**
     * Has the member restart and reset itself, once its flushed store is in the phase CLEARING. It waits for the peers
     * first, because they cannot learn the phase from a member of the new incarnation.
     */
    CompletionStage<?> requestAndReopen(Attempt attempt) {
        var api = attempt.member.api;
        long index = api.state().appliedIndex();
        return attempt.await(api.afterFlush())
                .thenCompose(flushed -> attempt.repeat(() -> attempt.sleep(StandbyTask.MIN_PAUSE)
                        .thenCompose(slept -> attempt.await(api.statuses()))
                        .thenApply(peers -> peers.stream()
                                .anyMatch(peer -> peer.getReachable() && peer.getAppliedIndex() < index))))
                .thenCompose(known -> {
                    UncheckedIo.run(() -> environment
                            .disk()
                            .createDirectories(workDirectory(config).resolve(REQUESTED)));
                    attempt.member.opened.reopen().accept("the standby is seeded again");
                    return new CompletableFuture<>(); // the task ends with the member
                });
    }

    void runIfRequested() {
        var disk = environment.disk();
        var work = workDirectory(config);
        if (!disk.exists(work)) return;
        var snapDir = work.resolveSibling("snap");
        UncheckedIo.run("cannot discard the data of the standby", () -> {
            if (disk.exists(work.resolve(REQUESTED))) {
                prepare(snapDir);
                disk.rename(work.resolve(REQUESTED), work.resolve(PREPARED));
                disk.syncDirectory(work);
            }
            if (disk.exists(work.resolve(PREPARED))) {
                replace(snapDir);
                replace(config.walDir());
            }
            disk.delete(work);
        });
    }

    private void prepare(Path snapDir) throws IOException {
        var disk = environment.disk();
        var walDir = config.walDir();
        disk.delete(sibling(snapDir, ".new"));
        disk.delete(sibling(walDir, ".new"));
        var wal = Wal.read(disk, walDir);
        var opened = new StoreDirectories(backends.apply(Optional.empty()), environment, snapDir).openFor(wal);
        try (var old = opened.backend();
                var store = new StoreBuilder(
                        environment,
                        sibling(snapDir, ".new"),
                        backends.apply(StorageEngine.of(snapDir.resolve(opened.name()))))) {
            for (var bucket : EnumSet.complementOf(EnumSet.of(Bucket.KEY, Bucket.LEASE, StandbyTable.BUCKET))) {
                try (var records = old.scan(bucket, new byte[0], null)) {
                    while (records.next()) store.put(bucket, records.key(), records.value());
                }
            }
            store.removeIf(Bucket.META, key -> REVISION_METADATA.stream().anyMatch(name -> Arrays.equals(name, key)));
            var state = StandbyTable.parse(old.get(StandbyTable.BUCKET, StandbyTable.STATE));
            if (state.getPhase() != Phase.CLEARING) throw new IOException("its phase is " + state.getPhase());
            store.put(StandbyTable.BUCKET, StandbyTable.STATE, state.toByteArray());
            var applied = store.finish();
            WalTail.after(applied.index(), wal).writeTo(environment, sibling(walDir, ".new"), applied, null);

            var identity = DiskIdentity.of(environment, walDir);
            var next = nextIncarnation(identity.incarnation(), state.getClearedIncarnation(), old);
            identity.withIncarnation(next, environment, walDir);
        }
    }

    private static Incarnation nextIncarnation(Incarnation before, long id, Backend store) {
        var version = store.get(Bucket.CLUSTER, SplitBackend.CLUSTER_VERSION);
        return version != null && ServerVersion.parse(RecordCodec.text(version)).has(Feature.INCARNATION_ORIGIN)
                ? before.afterReset(id)
                : new Incarnation(id, before.sinceMillis(), before.initialDisks());
    }

    private void replace(Path directory) throws IOException {
        var disk = environment.disk();
        if (disk.exists(sibling(directory, ".new"))) {
            if (disk.exists(directory)) disk.rename(directory, sibling(directory, ".old"));
            disk.rename(sibling(directory, ".new"), directory);
            disk.syncDirectory(directory.resolveSibling("."));
        }
        environment.failpoints().hit("standby-reset-after-rename");
        disk.delete(sibling(directory, ".old"));
    }

    private static Path sibling(Path path, String suffix) {
        return path.resolveSibling(path.getFileName() + suffix);
    }
}
