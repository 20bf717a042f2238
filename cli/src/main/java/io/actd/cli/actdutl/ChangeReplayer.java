package io.actd.cli.actdutl;

import io.actd.cli.backup.RestorePoint;
import io.actd.cli.common.CommandException;
import io.actd.cli.common.ProgressBar;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.BufferedBackend;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.RevisionRecords;
import io.actd.protocol.api.LeaseTimeToLiveResponse;
import io.actd.protocol.api.WatchResponse;
import io.actd.statemachine.cluster.EtcdRecords;
import io.actd.statemachine.history.RevisionTimes;
import io.actd.statemachine.restore.StoreBuilder;
import java.io.IOException;
import java.util.HashSet;
import java.util.Set;

/**
 * Replays the watch events of a backup that has no log, such as one of etcd, up to the target revision. The store gets the same records as the
 * server had, is compacted to the same revision, and keeps the leases of live keys. Needs as much memory as a member
 * with these keys.
 */
record ChangeReplayer(RestorePoint target) implements Restorer.ChangeSource {
    /** For a lease that expired or was revoked before the recorder could fetch its TTL. */
    private static final long UNKNOWN_TTL_SECONDS = 60;

    private static final long CACHE_BYTES = 1 << 20;
    private static final int RECORDS_PER_STEP = 10_000;

    @Override
    public long addTo(StoreFile snapshot, StoreBuilder store, long revision) throws IOException {
        if (target.revision() == revision) return revision;
        var ofSnapshot = leases(store.flush());
        long compacted = put(store, revision);
        var used = new HashSet<Long>();
        compact(store.flush(), Math.min(compacted, target.revision()), used);
        reconcileLeases(store, ofSnapshot, used);
        return target.revision();
    }

    private static Set<Long> leases(Backend backend) {
        var ids = new HashSet<Long>();
        try (var records = backend.scan(Bucket.LEASE, new byte[0], null)) {
            while (records.next()) ids.add(EtcdRecords.leaseId(records.key()));
        }
        return ids;
    }

    /** Writes the changes with the times at which the backup received them, and returns the server's compact revision at that point. */
    private long put(StoreBuilder store, long from) throws IOException {
        long compacted = 0;
        var buffer = new BufferedBackend(store.flush(), DataDirBuilder.ENVIRONMENT.failpoints());
        var times = RevisionTimes.load(buffer, from);
        long timed = from;
        try (var changes = target.series().changesAfter(target.snapshot());
                var progress = new ProgressBar("adding changes", 0)) {
            while (changes.revisions().lastComplete() < target.revision()) {
                boolean more = changes.next((change, sub) -> {
                    long revision = change.getKv().getModRevision();
                    if (revision <= from || revision > target.revision()) return;
                    RevisionRecords.encode(change, sub, (key, value) -> store.put(Bucket.KEY, key, value));
                });
                if (!more) throw CommandException.error("the backup ends before revision " + target.revision());
                long complete = Math.clamp(changes.revisions().lastComplete(), timed, target.revision());
                if (complete > timed) times.record(changes.millis(), timed, complete);
                timed = complete;
                var message = changes.message();
                if (message instanceof LeaseTimeToLiveResponse lease) {
                    EtcdRecords.lease(lease.getID(), lease.getGrantedTTL(), store::put);
                } else if (message instanceof WatchResponse response && response.getCanceled()) {
                    compacted = Math.max(compacted, response.getCompactRevision());
                }
                if (message != null) progress.add(message.getSerializedSize());
            }
        }
        times.writeIfChanged();
        flush(buffer);
        return compacted;
    }

    private static void compact(Backend backend, long revision, Set<Long> usedLeases) {
        var buffer = new BufferedBackend(backend, DataDirBuilder.ENVIRONMENT.failpoints());
        var store =
                MvccStore.load(buffer, DataDirBuilder.ENVIRONMENT, (key, lease) -> usedLeases.add(lease), CACHE_BYTES);
        if (revision > store.compactedRevision()) store.compact(revision);
        flush(buffer);
        finishCompactions(store, buffer);
        store.defragment(nanos -> {});
    }

    /** Removes the compacted records of a store that has just been flushed. */
    static void finishCompactions(MvccStore store, BufferedBackend buffer) {
        for (var run = store.compactionRun(); run != null; run = store.compactionRun()) {
            while (run.step(RECORDS_PER_STEP)) {}
            flush(buffer);
        }
    }

    private static void flush(BufferedBackend buffer) {
        var flush = buffer.beginFlush();
        if (flush != null) flush.run();
    }

    /** Keeps a lease newer than the snapshot only if a key uses it: the backup does not record revocations. */
    private static void reconcileLeases(StoreBuilder store, Set<Long> ofSnapshot, Set<Long> used) {
        store.removeIf(Bucket.LEASE, key -> {
            long id = EtcdRecords.leaseId(key);
            return !used.remove(id) && !ofSnapshot.contains(id);
        });
        for (long unknown : used) EtcdRecords.lease(unknown, UNKNOWN_TTL_SECONDS, store::put);
    }
}
