package io.actd.client;

import java.time.Duration;
import java.util.List;

/**
 * An operation, sent on its own or as part of a transaction. The factory methods are meant for static import:
 * {@code put("a", "1")}.
 */
public sealed interface Op {
    /**
     * Reads a key or a range.
     *
     * @param limit the maximum number of keys to return; 0 for no limit
     * @param revision the revision to read at; 0 for the latest
     * @param serializable whether a member may serve the read from its local state, which is faster and needs no
     *     quorum, but may be stale
     * @param createdBefore returns only keys created before this revision; 0 for all
     */
    record Get(
            Keys keys,
            long limit,
            long revision,
            boolean serializable,
            Content content,
            Order order,
            long createdBefore)
            implements Op {
        /** Returns at most {@code limit} keys. */
        public Get limit(long limit) {
            return new Get(keys, limit, revision, serializable, content, order, createdBefore);
        }

        /** Reads the keys as they were at that revision. */
        public Get at(long revision) {
            return new Get(keys, limit, revision, serializable, content, order, createdBefore);
        }

        /** Makes the read serializable: any member may serve it from its local state, which may be stale. */
        public Get fromAnyMember() {
            return new Get(keys, limit, revision, true, content, order, createdBefore);
        }

        /** Omits the values. */
        public Get keysOnly() {
            return new Get(keys, limit, revision, serializable, Content.KEYS, order, createdBefore);
        }

        /** Returns only the number of keys. */
        public Get countOnly() {
            return new Get(keys, limit, revision, serializable, Content.COUNT, order, createdBefore);
        }

        /** Sorts the result; the default is by key. */
        public Get order(Order order) {
            return new Get(keys, limit, revision, serializable, content, order, createdBefore);
        }

        /** Only keys that were created at a lower revision. */
        public Get createdBefore(long revision) {
            return new Get(keys, limit, this.revision, serializable, content, order, revision);
        }
    }

    /** The sort order of a read's result. */
    enum Order {
        /** Ascending by key. */
        KEY,
        /** Ascending by create revision. */
        OLDEST_FIRST,
        /** Descending by create revision. */
        NEWEST_FIRST,
        /** Descending by key. */
        KEY_DESCENDING,
        /** Ascending by the revision of the last write. */
        MOD_REVISION,
        /** Descending by the revision of the last write. */
        MOD_REVISION_DESCENDING,
        /** Ascending by version. */
        VERSION,
        /** Descending by version. */
        VERSION_DESCENDING,
        /** Ascending by value, compared as unsigned bytes. */
        VALUE,
        /** Descending by value, compared as unsigned bytes. */
        VALUE_DESCENDING
    }

    /** What a read returns. */
    enum Content {
        /** Keys with their values. */
        ALL,
        /** Keys with empty values. */
        KEYS,
        /** Only the number of keys. */
        COUNT
    }

    /**
     * Writes a value.
     *
     * @param lease the ID of the lease to attach the key to; 0 for none
     * @param previous whether the result contains the previous key-value
     * @param ttl the time after which the key is deleted; zero for none
     * @param sequential whether the server appends the revision to the key
     */
    record Put(Bytes key, Bytes value, long lease, boolean previous, Duration ttl, boolean sequential) implements Op {
        /** Rejects a negative TTL with an {@link IllegalArgumentException}. */
        public Put {
            if (ttl.isNegative()) throw new IllegalArgumentException("the TTL must not be negative: " + ttl);
        }

        /** A put without a TTL or a sequential key. */
        public Put(Bytes key, Bytes value, long lease, boolean previous) {
            this(key, value, lease, previous, Duration.ZERO, false);
        }

        /**
         * Deletes the key after this time, unless it is written again. Cannot be combined with a lease, and all puts of
         * a transaction must have the same TTL. Only actd supports this: with etcd, the call fails and writes nothing.
         *
         * @param ttl rounded up to seconds; the store may grant more
         * @throws IllegalArgumentException if {@code ttl} is not positive
         */
        public Put withTtl(Duration ttl) {
            if (ttl.compareTo(Duration.ZERO) <= 0) {
                throw new IllegalArgumentException("the TTL must be positive: " + ttl);
            }
            return new Put(key, value, lease, previous, ttl, sequential);
        }

        /**
         * Makes the server append the revision to the key, in 19 digits; {@link Result.PutResult#key} has the complete
         * key. In a transaction, all puts or none must be sequential. Only actd supports this: with etcd, the call
         * fails and writes nothing.
         */
        public Put withSequentialKey() {
            return new Put(key, value, lease, previous, ttl, true);
        }

        /** Attaches the key to the session's lease, so that it is deleted when the lease expires or is revoked. */
        public Put withSession(Session session) {
            return withLease(session.lease());
        }

        /** Attaches the key to a lease, for example one from {@link Store#grantLease}. */
        public Put withLease(long lease) {
            return new Put(key, value, lease, previous, ttl, sequential);
        }

        /** Requests the previous key-value in the result. */
        public Put withPrevious() {
            return new Put(key, value, lease, true, ttl, sequential);
        }
    }

    /**
     * Deletes a key or a range.
     *
     * @param previous whether the result contains the deleted key-values
     */
    record Delete(Keys keys, boolean previous) implements Op {
        /** Requests the deleted key-values in the result. */
        public Delete withPrevious() {
            return new Delete(keys, true);
        }
    }

    /**
     * A transaction. It runs {@code then} if all conditions hold, else {@code otherwise}, atomically and at one
     * revision.
     */
    record Txn(List<Condition> conditions, List<Op> then, List<Op> otherwise) implements Op {
        /** Copies the lists. */
        public Txn {
            conditions = List.copyOf(conditions);
            then = List.copyOf(then);
            otherwise = List.copyOf(otherwise);
        }
    }

    /** Reads one key. */
    static Get get(String key) {
        return get(Keys.key(key));
    }

    /** Reads a key or a range. */
    static Get get(Keys keys) {
        return new Get(keys, 0, 0, false, Content.ALL, Order.KEY, 0);
    }

    /** Writes a value. */
    static Put put(String key, String value) {
        return put(Bytes.of(key), Bytes.of(value));
    }

    /** Writes a value. */
    static Put put(Bytes key, Bytes value) {
        return new Put(key, value, 0, false);
    }

    /** Deletes one key. */
    static Delete delete(String key) {
        return delete(Keys.key(key));
    }

    /** Deletes a key or a range. */
    static Delete delete(Keys keys) {
        return new Delete(keys, false);
    }
}
