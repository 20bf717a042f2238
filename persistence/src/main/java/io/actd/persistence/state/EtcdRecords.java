package io.actd.persistence.state;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.mvcc.RevisionRecords;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.lease.Lease;
import java.util.Arrays;

/**
 * Rows as etcd would have written them. actd writes the same rows, except that its cluster version also names features of actd.
 */
public final class EtcdRecords {
    private EtcdRecords() {}

    /** The row of a lease with its whole life before it. */
    public static void lease(long leaseId, long ttlSeconds, RevisionRecords.BucketWriter store) {
        var lease = Lease.newBuilder().setID(leaseId).setTTL(ttlSeconds).build();
        store.put(Bucket.LEASE, RecordCodec.uint64(leaseId), lease.toByteArray());
    }

    /** The lease of a row of bucket {@code lease}. */
    public static long leaseId(byte[] key) {
        return RecordCodec.uint64(key);
    }

    /** The value etcd would have there. During a downgrade, the version of its cluster is the target. */
    public static byte[] value(Backend.View store, Bucket bucket, byte[] key, byte[] value) {
        boolean isVersion = bucket == Bucket.CLUSTER && Arrays.equals(key, ClusterTable.CLUSTER_VERSION);
        if (!isVersion) return value;
        try (var records = store.scan(Bucket.CLUSTER, ClusterTable.DOWNGRADE, null)) {
            if (records.next() && Arrays.equals(records.key(), ClusterTable.DOWNGRADE)) {
                var downgrade = MemberJson.downgrade(records.value());
                if (downgrade.getEnabled()) return RecordCodec.utf8(downgrade.getTargetVersion());
            }
        }
        return RecordCodec.utf8(ServerVersion.parse(RecordCodec.text(value)).toEtcdVersion());
    }
}
