package io.actd.persistence.backend;

import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The tables of replicated state: the buckets of etcd's backend (spec FM-64) and those that only actd has, sorted by name,
 * which is the order in which they are hashed.
 *
 * <p>Every bucket counts towards the store's size and is part of both kinds of snapshot. A continuous backup restores it by
 * applying the log. Each constant states the rest: what a restore does with it, and whether etcd has it too, in which case
 * it is exported and is part of the Hash RPC.
 */
public enum Bucket {
    ALARM(1, "alarm", Content.DATA, null),
    AUTH(2, "auth", Content.DATA, null),
    AUTH_ROLES(3, "authRoles", Content.DATA, null),
    AUTH_USERS(4, "authUsers", Content.DATA, null),
    CLUSTER(5, "cluster", Content.METADATA, null),
    KEY(6, "key", Content.DATA, null),
    LEASE(7, "lease", Content.DATA, null),
    MANAGED_MEMBERSHIP(
            14, "managed_membership", Content.MEMBERSHIP, "managed membership: members are added and removed by hand"),
    MEMBERS(8, "members", Content.MEMBERSHIP, null),
    MEMBERS_REMOVED(9, "members_removed", Content.MEMBERSHIP, null),
    META(10, "meta", Content.METADATA, null),
    QUOTAS(11, "quotas", Content.DATA, "prefix quotas: they are no longer enforced"),
    REQUESTS(12, "requests", Content.DATA, "request IDs: a retried write is applied again"),
    REVISION_TIMES(13, "revision_times", Content.DATA, "the times of revisions: history can be read only by revision");

    /** What a bucket holds, and so what a restore does with it (spec FM-82). */
    public enum Content {
        /** Restored unchanged. */
        DATA,
        /** Restored, except for the records that the new cluster writes itself, such as the applied index. */
        METADATA,
        /** Replaced by the members of the new cluster. */
        MEMBERSHIP
    }

    private static final Bucket[] ALL = values();

    @SuppressWarnings("ImmutableEnumChecker") // the array is never written to
    private final byte[] bucketName;

    private final byte number;
    private final Content content;
    private final @Nullable String lostInExport;

    Bucket(int number, String name, Content content, @Nullable String lostInExport) {
        this.content = content;
        this.lostInExport = lostInExport;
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
        return lostInExport == null;
    }

    /** Describes for the user what an export to etcd loses with this bucket; null if etcd has it too. */
    public @Nullable String lostInExport() {
        return lostInExport;
    }

    /** Returns what the bucket holds. */
    public Content content() {
        return content;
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
