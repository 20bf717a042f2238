package io.actd.extensions.api.restore;

import io.actd.extensions.Extensions;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.identity.Incarnation;
import io.actd.persistence.identity.MemberIds;
import io.actd.persistence.mvcc.revision.RevisionRecords;
import io.actd.persistence.wal.WalMetadata;
import io.actd.protocol.ServerVersion;
import io.actd.raft.HardState;
import io.actd.statemachine.ConsistentIndex;
import io.actd.statemachine.StateExtension.NamedBucket;
import io.actd.statemachine.cluster.ClusterTable;
import io.actd.statemachine.kv.RevisionJump;
import io.actd.statemachine.restore.StoreBuilder;
import io.actd.statemachine.restore.WalTail;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Consumer;

/**
 * Turns a filled store into a member of a new cluster (spec FM-82).
 *
 * @param bumpRevision the number to add to the revision, which is then compacted. It is 0 to keep the revision, and
 *     empty to let the new cluster make a {@link RevisionJump}
 */
public record NewMember(InitialMembers initialMembers, OptionalLong bumpRevision) {
    /**
     * Closes the store, completes the directory, and returns the revision of the store.
     *
     * @param fingerprint identifies the source of the store's records
     */
    public long finish(
            DataDirBuilder target, StoreBuilder store, long revision, long fingerprint, Consumer<String> warnings)
            throws IOException {
        var replayed = ConsistentIndex.read(store.flush()); // its index is 0 if no log was replayed
        store.removeIf(Bucket.META, key -> Arrays.equals(key, RevisionJump.PENDING));
        if (bumpRevision.isEmpty()) {
            requestJump(store);
        } else if (bumpRevision.getAsLong() > 0) {
            revision += bumpRevision.getAsLong();
            RevisionRecords.bumpRevision(revision, store::put);
        }
        store.retainPlaceholder();
        replaceMembers(store);
        var snapshotMetadata = store.finish();
        var owner = new WalMetadata(initialMembers.self(), initialMembers.clusterId());
        var log = new WalTail(owner, new HardState(replayed.term(), 0, snapshotMetadata.index()), List.of())
                .inRecoveryTerm(DataDirBuilder.ENVIRONMENT.clock());
        store.alarmWarnings().forEach(warnings);
        store.close();
        target.markRestored(initialMembers.marker());
        target.finish(snapshotMetadata, log, incarnation(fingerprint, replayed.index(), revision));
        return revision;
    }

    /** The cluster version makes a member of an earlier release refuse the store, instead of omitting the jump. */
    private static void requestJump(StoreBuilder store) {
        var records = new BufferedBackend(store.flush(), DataDirBuilder.ENVIRONMENT.failpoints());
        new ClusterTable(records, ServerVersion.CURRENT).setVersion(ServerVersion.CURRENT);
        records.put(Bucket.META, RevisionJump.PENDING, new byte[] {1});
        records.flushAll();
    }

    /** Also overwrites the applied index, its term and the Raft configuration. */
    private void replaceMembers(StoreBuilder store) {
        var kept = new ArrayList<Runnable>();
        for (var extension : Extensions.state()) {
            var named = extension.bucket();
            if (named == null) continue;
            var backup = store.flush();
            extension.restoreMembership(
                    key -> backup.get(named.bucket(), key),
                    (key, value) -> kept.add(() -> store.put(named.bucket(), key, value)));
        }
        var bootstrapped = initialMembers.store();
        for (var named : StoreFile.BUCKETS) {
            var bucket = named.bucket();
            if (named.content() == NamedBucket.Content.MEMBERSHIP) store.removeIf(bucket, key -> true);
            if (named.content() != NamedBucket.Content.DATA) {
                bootstrapped.forEach(bucket, (key, value) -> store.put(bucket, key, value));
            }
        }
        kept.forEach(Runnable::run);
    }

    /**
     * Derives a distinct incarnation for each restored state: members of different incarnations reject each other's
     * messages.
     */
    private Incarnation incarnation(long fingerprint, long replayedIndex, long revision) {
        long snapshot = fingerprint + replayedIndex;
        long firstRevision = bumpRevision.isEmpty() ? -revision : revision;
        return new Incarnation(
                MemberIds.cluster(List.of(initialMembers.clusterId(), snapshot, firstRevision)),
                System.currentTimeMillis(),
                Map.of());
    }
}
