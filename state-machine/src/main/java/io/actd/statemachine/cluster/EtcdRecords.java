package io.actd.statemachine.cluster;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.RecordCodec;
import io.actd.protocol.ServerVersion;
import java.util.Arrays;

/**
 * Produces records as etcd would write them. actd's records are the same, except that its cluster version also
 * identifies actd's features.
 */
public final class EtcdRecords {
    private EtcdRecords() {}

    /**
     * Returns the value that etcd would store for this record. During a downgrade, etcd's cluster version is the target
     * version.
     */
    public static byte[] value(Backend.View store, Bucket bucket, byte[] key, byte[] value) {
        if (!isVersion(bucket, key)) return value;
        var stored = store.get(Bucket.CLUSTER, ClusterTable.DOWNGRADE);
        var downgrade = stored == null ? null : MemberJson.downgrade(stored);
        if (downgrade != null && downgrade.getEnabled()) return RecordCodec.utf8(downgrade.getTargetVersion());
        return RecordCodec.utf8(ServerVersion.parse(RecordCodec.text(value)).toEtcdVersion());
    }

    /** Returns whether this is the key of the cluster version. */
    public static boolean isVersion(Bucket bucket, byte[] key) {
        return bucket == Bucket.CLUSTER && Arrays.equals(key, ClusterTable.CLUSTER_VERSION);
    }

    /** Returns whether this is the key of the cluster version or of the storage version. */
    public static boolean isAnyVersion(Bucket bucket, byte[] key) {
        return isVersion(bucket, key) || (bucket == Bucket.META && Arrays.equals(key, ClusterTable.STORAGE_VERSION));
    }
}
