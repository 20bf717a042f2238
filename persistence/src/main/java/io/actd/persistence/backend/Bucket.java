package io.actd.persistence.backend;

import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** The buckets of etcd's backend (spec FM-64) and those that only actd has, sorted by name, which is the order in which they are hashed. */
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
    QUOTAS(11, "quotas"),
    REQUESTS(12, "requests"),
    REVISION_TIMES(13, "revision_times");

    private static final Bucket[] ALL = values();

    @SuppressWarnings("ImmutableEnumChecker") // the array is never written to
    private final byte[] bucketName;

    private final byte number;

    Bucket(int number, String name) {
        this.number = (byte) number;
        this.bucketName = name.getBytes(StandardCharsets.US_ASCII);
    }

    /**
     * Returns the number that identifies the bucket in snapshots and prefixes its keys in LevelDB. Starts at 1 and must
     * never change.
     */
    public byte number() {
        return number;
    }

    /** Returns whether etcd has this bucket too. */
    public boolean isEtcd() {
        return number <= META.number;
    }

    /** Returns the bucket with that number, or null if there is none. */
    public static @Nullable Bucket ofNumber(byte number) {
        for (var bucket : ALL) {
            if (bucket.number == number) return bucket;
        }
        return null;
    }

    /** Returns the name as it is hashed and stored. The array must not be modified. */
    public byte[] bucketName() {
        return bucketName;
    }
}
