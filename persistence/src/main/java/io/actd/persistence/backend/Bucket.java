package io.actd.persistence.backend;

import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** The buckets of etcd's backend (spec FM-64), in the order of their names, which is the order of hashing. */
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
    META(10, "meta");

    private static final Bucket[] ALL = values();

    @SuppressWarnings("ImmutableEnumChecker") // the array is never written to
    private final byte[] bucketName;

    private final byte number;

    Bucket(int number, String name) {
        this.number = (byte) number;
        this.bucketName = name.getBytes(StandardCharsets.US_ASCII);
    }

    /** The number of the bucket in copies of the store, and the first byte of its keys in LevelDB. From 1 on; must never change. */
    public byte number() {
        return number;
    }

    /** The bucket of that number, null if there is none. */
    public static @Nullable Bucket ofNumber(byte number) {
        for (var bucket : ALL) {
            if (bucket.number == number) return bucket;
        }
        return null;
    }

    /** The name as hashed and stored; not to be modified. */
    public byte[] bucketName() {
        return bucketName;
    }
}
