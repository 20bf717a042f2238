package io.actd.cli.actdutl;

import static io.actd.extensions.api.restore.DataDirBuilder.ENVIRONMENT;

import com.google.common.io.Closer;
import com.google.protobuf.ByteString;
import io.actd.extensions.api.restore.DataDirBuilder;
import io.actd.extensions.api.restore.InitialMembers;
import io.actd.extensions.api.restore.NewMember;
import io.actd.extensions.api.tool.CommandException;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.backend.engine.StorageEngine;
import io.actd.persistence.backend.split.SplitBackend;
import io.actd.persistence.mvcc.revision.RevisionJumps;
import io.actd.persistence.mvcc.revision.RevisionKeys;
import io.actd.persistence.wal.WalMetadata;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.Member;
import io.actd.statemachine.ConsistentIndex;
import io.actd.statemachine.kv.RevisionJump;
import io.actd.statemachine.restore.StoreBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Creates a member of a new cluster from what is intact in a data directory, which it only reads. It uses the first of
 * these that exists:
 *
 * <ol>
 *   <li>A WAL that is complete from its first entry, which rebuilds everything.
 *   <li>The main database, the revisions up to its watermark, and the entries after its applied index.
 *   <li>Only the revisions. Without the applied index, no entry can be applied.
 * </ol>
 *
 * @param keysOnly whether the user accepts the third case
 * @param allowStale whether the user accepts lost changes whose keys are unknown
 */
record Salvager(
        StoppedMember source,
        boolean keysOnly,
        boolean allowStale,
        @Nullable Long bumpRevision,
        Report report) {
    /** The TTL of a lease whose record is lost. */
    static final long NEW_LEASE_SECONDS = 600;

    /** Receives what the user must know. */
    interface Report {
        /** The key is absent, because its value is lost. */
        void onLost(ByteString key);

        /** The key may differ from what the member had. */
        void onUncertain(ByteString key);

        void onWarning(String text);
    }

    /** Chooses the members of the new cluster. */
    @FunctionalInterface
    interface MemberChooser {
        /** Gets the old members and the owner of the WAL, as far as they are known. */
        InitialMembers choose(List<Member> members, @Nullable WalMetadata owner);
    }

    record Result(long keys, long revision, boolean authEnabled, InitialMembers members) {}

    Result writeTo(Path dataDir, @Nullable Path walDir, MemberChooser chooser) throws IOException {
        try (var lock = source.lock();
                var target = DataDirBuilder.begin(dataDir, walDir);
                var scratch = Closer.create()) {
            var wal = new DamagedWal(source.wal());
            DamagedStore old = null;
            Backend main = null;
            // A newer store is a snapshot from the leader, and has no applied index until it is complete.
            for (var directory : source.stores().reversed()) {
                old = scratch.register(
                        new DamagedStore(directory, target.snapDir().resolve("salvage-" + directory.getFileName())));
                main = old.openMain();
                if (main != null) break;
            }
            var engine = old == null ? Optional.<StorageEngine>empty() : Optional.of(old.engine());
            try (var store = new StoreBuilder(ENVIRONMENT, target.snapDir(), engine)) {
                var salvaged = fill(store, old, main, wal);
                scratch.close();
                var state = salvaged.state();
                var members = chooser.choose(state.members().all(), wal.owner());
                salvaged.finish(wal.currentTerm(), report);
                for (var alarm : state.alarms().active(AlarmType.CORRUPT)) {
                    store.removeIf(Bucket.ALARM, key -> Arrays.equals(key, alarm.toByteArray()));
                }
                long revision = new NewMember(
                                members, OptionalLong.of(bump(state.store().revision())))
                        .finish(
                                target,
                                store,
                                state.store().revision(),
                                ENVIRONMENT.random().nextLong(),
                                report::onWarning);
                return new Result(
                        state.store().keyCount(), revision, state.auth().enabled(), members);
            }
        }
    }

    /** The history may lack the changes of lost keys, so it is compacted, unlike that of a restore. */
    private long bump(long revision) {
        if (bumpRevision != null) return bumpRevision;
        return new RevisionJump(ENVIRONMENT.clock().epochMillis()).target(revision) - revision;
    }

    private SalvagedState fill(StoreBuilder store, @Nullable DamagedStore old, @Nullable Backend main, DamagedWal wal)
            throws IOException {
        if (wal.lastIndex() > 0 && wal.hasDamagedEnd()) {
            report.onWarning("the WAL ends abruptly after entry " + wal.lastIndex()
                    + ". Unless a crash caused that, the last writes may be lost, and their keys are unknown");
        }
        var copier = new RevisionCopier(store);
        if (wal.isCompleteAfter(0) && wal.lastIndex() >= appliedIndex(main)) {
            return replay(new SalvagedState(store, copier), old, wal);
        }
        if (old == null) {
            throw CommandException.error(
                    source.dataDir() + " has neither a store nor a complete WAL: restore a backup");
        }
        return fillFromStore(store, copier, old, main, wal);
    }

    /** Copies what is left of the old store. Without a usable main database, only the keys survive. */
    private SalvagedState fillFromStore(
            StoreBuilder store, RevisionCopier copier, DamagedStore old, @Nullable Backend main, DamagedWal wal)
            throws IOException {
        long applied = appliedIndex(main);
        var watermark = main == null ? null : SplitBackend.Watermark.read(main);
        var revisions = old.openRevisions(watermark != null && watermark.stored() ? watermark.newest() : null);
        long compacted = compactedRevision(revisions.records(), Bucket.CLUSTER);
        if (main != null) copier.expect(RevisionJumps.decode(main.get(Bucket.META, RevisionJumps.RECORD)));
        // Damage in its log takes the main database back in time. It can catch up only with the entries and the
        // revisions since then.
        if (main != null && watermark != null && (applied >= wal.snapshotIndex() || wal.isCompleteAfter(applied))) {
            long accepted = compactedRevision(main, Bucket.META);
            if (compacted <= Math.max(accepted, RevisionCopier.revisionOf(watermark.newest()))) {
                if (!wal.isCompleteAfter(applied)) {
                    acceptStale("the WAL in " + source.wal() + " is missing or damaged, and the store ends at entry "
                            + applied + ". Later changes of keys, leases, users and roles may be lost");
                }
                copier.copy(old, revisions, watermark.newest(), Math.max(compacted, accepted));
                acceptUnnamed(copier);
                copyMain(main, store);
                return replay(new SalvagedState(store, copier), old, wal);
            }
        }

        acceptKeysOnly(old, wal);
        copier.copy(old, revisions, null, compacted);
        acceptUnnamed(copier);
        var salvaged = new SalvagedState(store, copier);
        wal.forEachAfter(wal.snapshotIndex(), salvaged::compare);
        return salvaged;
    }

    private static long appliedIndex(@Nullable Backend main) {
        return main == null ? 0 : ConsistentIndex.read(main).index();
    }

    /** Returns the revision of the last compaction that this database has recorded, or 0. */
    private static long compactedRevision(Backend database, Bucket bucket) {
        var compaction = database.get(bucket, SplitBackend.COMPACTION);
        return compaction == null ? 0 : RevisionKeys.main(compaction);
    }

    private static void copyMain(Backend main, StoreBuilder store) {
        for (var bucket : EnumSet.complementOf(EnumSet.of(Bucket.KEY))) {
            try (var records = main.scan(bucket, new byte[0], null)) {
                while (records.next()) store.put(bucket, records.key(), records.value());
            }
        }
        store.removeIf(Bucket.META, key -> RecordCodec.text(key).equals("actd_corrupt"));
    }

    /**
     * Includes the entries that are not marked as committed, because the commit index is saved after a write is
     * acknowledged.
     */
    private SalvagedState replay(SalvagedState salvaged, @Nullable DamagedStore old, DamagedWal wal)
            throws IOException {
        wal.forEachAfter(salvaged.state().appliedIndex(), salvaged::apply);
        long revision = salvaged.state().appliedRevision();
        if (old != null && RevisionCopier.readCheckpoint(old, change -> {}) > revision) {
            acceptStale("the changes of keys, leases, users and roles after revision " + revision + " are lost");
        }
        return salvaged;
    }

    private void acceptKeysOnly(DamagedStore old, DamagedWal wal) throws IOException {
        var loss = "the main database in " + old.directory + " is damaged, and the WAL cannot rebuild it";
        if (source.stores().size() > 1) {
            throw CommandException.error(
                    loss + ". It is unknown which of the stores beside it is complete: restore a backup");
        }
        loss += ". All users, roles, quotas and the TTLs of leases are lost";
        if (!keysOnly) {
            throw CommandException.error(
                    loss + ". Restore a backup, or add --keys-only to continue with authentication turned off");
        }
        report.onWarning(loss + ". Authentication is turned off. Each lease that has keys gets a TTL of "
                + NEW_LEASE_SECONDS + " seconds");
        if (!wal.isCompleteAfter(wal.snapshotIndex())) {
            acceptStale("the WAL in " + source.wal() + " is missing or damaged, so the last writes may be lost");
        }
    }

    private void acceptUnnamed(RevisionCopier copier) {
        if (copier.unnamedRevision() > 0) {
            acceptStale("changes up to revision " + copier.unnamedRevision()
                    + " are lost, and no checkpoint names their keys");
        }
    }

    private void acceptStale(String loss) {
        var text = loss
                + ". Keys that are not listed may be missing, have an older value, or exist although they were deleted";
        if (!allowStale) throw CommandException.error(text + ". Restore a backup, or add --allow-stale to accept that");
        report.onWarning(text);
    }
}
