package io.actd.statemachine.restore;

import com.google.common.hash.Hashing;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.bbolt.BoltFile;
import io.actd.persistence.environment.Disk;
import io.actd.persistence.wal.WalRecovery;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.Member;
import io.actd.protocol.wal.RaftSnapshot;
import io.actd.protocol.wal.SnapshotFile;
import io.actd.raft.SnapshotMetadata;
import io.actd.statemachine.cluster.EtcdMembers;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * What etcd derives from its other files when it opens its bbolt file: the members, and the term of the last applied
 * entry.
 *
 * <p>etcd 3.6 and later take the members from the bbolt file. Earlier versions take them from the v2 store in their
 * last Raft snapshot and from the WAL, and do not keep the bbolt file right. There, a promoted learner remains a
 * learner (etcd#19557), and a restore by etcdctl 3.4 keeps the members of the old cluster (etcd#20967).
 *
 * @param applied the members as of the last applied entry
 * @param members the members as of the last committed entry, in ascending order of their unsigned IDs
 */
public record EtcdStore(long appliedTerm, EtcdMembers applied, List<Member> members) {
    private static final ServerVersion FIRST_WITHOUT_V2_STORE = new ServerVersion(3, 6);

    /**
     * Reads the files of an etcd member without modifying them. Blocking I/O.
     *
     * @param snapDir the directory {@code member/snap}
     * @throws IOException if a file is missing or corrupt, or the files do not belong together
     */
    public static EtcdStore read(Disk disk, BoltFile db, Path snapDir, WalRecovery log) throws IOException {
        long index = appliedIndex(db);
        var tail = WalTail.after(index, log);
        try {
            var stored = EtcdMembers.of(db);
            var committed = membersAt(index, disk, db, snapDir, log);
            for (var entry : tail.entries()) {
                // actd applies the entries that the store lacks by its own rules, and would start with other members.
                if (committed.isRejectedPromotion(entry, stored)) {
                    throw new IOException("etcd has rejected the promotion of a learner in entry " + entry.index()
                            + ", and has not stored a later entry. Start etcd again,"
                            + " put any key, stop it, and try again");
                }
                if (entry.index() <= log.hardState().commitIndex()) committed.apply(entry, stored);
            }
            return new EtcdStore(log.termAt(index), membersAt(index, disk, db, snapDir, log), committed.all());
        } catch (IllegalArgumentException e) {
            throw new IOException(
                    "cannot determine the members from " + snapDir + " and the WAL: " + e.getMessage(), e);
        }
    }

    /**
     * Returns the index of the last entry that a bbolt file has applied, or 0 if there is none. Blocking I/O.
     *
     * @throws IOException if the file or that record is corrupt
     */
    public static long appliedIndex(BoltFile db) throws IOException {
        var index = records(db, "meta").getOrDefault("consistent_index", new byte[Long.BYTES]);
        if (index.length != Long.BYTES) throw new IOException("the consistent index of the store is malformed");
        return RecordCodec.uint64(index);
    }

    private static Map<String, byte[]> records(BoltFile db, String bucket) throws IOException {
        var records = new HashMap<String, byte[]>();
        db.read(bucket, (key, value) -> records.put(RecordCodec.text(key), value));
        return records;
    }

    private static EtcdMembers membersAt(long index, Disk disk, BoltFile db, Path snapDir, WalRecovery log)
            throws IOException {
        var stored = EtcdMembers.of(db);
        var start = log.snapshot();
        // etcdctl 3.4 keeps the cluster version of a later snapshot that it restores, but writes no members to the WAL.
        boolean before35 = start.index() > 0 && start.membership().voters().isEmpty();
        var version = records(db, "cluster").get("clusterVersion");
        if (version != null
                && !before35
                && ServerVersion.parse(RecordCodec.text(version)).compareTo(FIRST_WITHOUT_V2_STORE) >= 0) {
            return stored;
        }
        // A later tool may have created the directory from an older store, and need not write a Raft snapshot.
        var file = snapDir.resolve("%016x-%016x.snap".formatted(start.term(), start.index()));
        if (!disk.exists(file) && index == start.index() && stored.membership().equals(start.membership())) {
            return stored;
        }

        var members = start.index() == 0 ? EtcdMembers.empty() : EtcdMembers.of(readSnapshot(disk, file));
        for (var entry : log.entries()) {
            if (entry.index() <= index) members.apply(entry, stored);
        }
        return members;
    }

    private static RaftSnapshot readSnapshot(Disk disk, Path file) throws IOException {
        if (!disk.exists(file)) throw new IOException(file + " is missing: etcd before 3.6 keeps its members there");
        try {
            var envelope = SnapshotFile.parseFrom(disk.readAll(file));
            var data = envelope.getData();
            if (Hashing.crc32c().hashBytes(data.asReadOnlyByteBuffer()).asInt() != envelope.getCrc()) {
                throw new IOException("its checksum does not match");
            }
            return RaftSnapshot.parseFrom(data);
        } catch (IOException e) {
            throw new IOException("cannot read " + file + ": " + e.getMessage(), e);
        }
    }

    /**
     * Corrects a store that has all records of the bbolt file, and makes it durable. Blocking I/O.
     *
     * @return the last entry that the store has applied
     */
    public SnapshotMetadata finish(StoreBuilder store) {
        store.removeIf(Bucket.MEMBERS, key -> true);
        store.removeIf(Bucket.MEMBERS_REMOVED, key -> true);
        applied.writeTo(store::put);
        // etcd 3.4 stores no term, and Raft needs it to compare logs.
        store.put(Bucket.META, RecordCodec.utf8("term"), RecordCodec.uint64(appliedTerm));
        store.retainPlaceholder();
        return store.finish();
    }
}
