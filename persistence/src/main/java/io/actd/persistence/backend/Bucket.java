package io.actd.persistence.backend;

import io.actd.protocol.ExtensionApi;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The key spaces of a store. The first ten are the buckets of etcd's backend (spec FM-64). They are sorted by name,
 * which is the order in which they are hashed. Each of the others belongs to one extension of the state machine, which
 * gives it a name. A new extension with replicated state appends a constant.
 */
@ExtensionApi
public enum Bucket {
    ALARM(1, "alarm"),
    AUTH(2, "auth"),
    AUTH_ROLES(3, "authRoles"),
    AUTH_USERS(4, "authUsers"),
    CLUSTER(5, "cluster"),
    KEY(6, "key"),
    LEASE(7, "lease"),
    MEMBERS(8, "members"),
    MEMBERS_REMOVED(9, "members_removed"),
    META(10, "meta"),
    EXTENSION_11(11, ""),
    EXTENSION_12(12, ""),
    EXTENSION_13(13, ""),
    EXTENSION_14(14, ""),
    EXTENSION_15(15, "");

    private static final Bucket[] ALL = values();

    private final byte number;
    private final String etcdName;

    Bucket(int number, String etcdName) {
        this.number = (byte) number;
        this.etcdName = etcdName;
    }

    /**
     * Returns the number that identifies the bucket in snapshots and prefixes its keys in LevelDB. It starts at 1 and
     * must never change.
     */
    public byte number() {
        return number;
    }

    /** Returns whether etcd has this bucket too. Only those are exported, and covered by the Hash RPC. */
    public boolean isEtcd() {
        return !etcdName.isEmpty();
    }

    /** Returns the name of the bucket in etcd, in ASCII. It is empty for the bucket of an extension. */
    public byte[] etcdName() {
        return etcdName.getBytes(StandardCharsets.US_ASCII);
    }

    /** Returns the bucket with that number, or null if there is none. */
    public static @Nullable Bucket ofNumber(byte number) {
        for (var bucket : ALL) {
            if (bucket.number == number) return bucket;
        }
        return null;
    }
}
