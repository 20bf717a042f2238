package io.actd.client;

import java.util.List;

/** One operation, sent alone or as part of a transaction. Made for static import: {@code put("a", "1")}. */
public sealed interface Op {
    /**
     * Reads keys.
     *
     * @param limit the most keys to return; 0 for all
     * @param revision reads the keys as they were at that revision; 0 for the newest
     * @param serializable whether any member may answer from its own state: faster, works without a majority, may be outdated
     * @param createdBefore only keys created at a lower revision; 0 for all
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
        /** The first {@code limit} keys only. */
        public Get limit(long limit) {
            return new Get(keys, limit, revision, serializable, content, order, createdBefore);
        }

        /** Reads the keys as they were at that revision. */
        public Get at(long revision) {
            return new Get(keys, limit, revision, serializable, content, order, createdBefore);
        }

        /** Any member may answer from its own state, which may be outdated. */
        public Get fromAnyMember() {
            return new Get(keys, limit, revision, true, content, order, createdBefore);
        }

        /** Without the values. */
        public Get keysOnly() {
            return new Get(keys, limit, revision, serializable, Content.KEYS, order, createdBefore);
        }

        /** Only the number of keys. */
        public Get countOnly() {
            return new Get(keys, limit, revision, serializable, Content.COUNT, order, createdBefore);
        }

        /** In another order than by key. */
        public Get order(Order order) {
            return new Get(keys, limit, revision, serializable, content, order, createdBefore);
        }

        /** Only keys that were created at a lower revision. */
        public Get createdBefore(long revision) {
            return new Get(keys, limit, this.revision, serializable, content, order, revision);
        }
    }

    /** The order of the keys in the answer. */
    enum Order {
        /** By their bytes. */
        KEY,
        /** By the revision at which they were created. */
        OLDEST_FIRST,
        /** The same, backwards. */
        NEWEST_FIRST
    }

    /** The content of a read's answer. */
    enum Content {
        /** Keys with their values. */
        ALL,
        /** Keys with empty values. */
        KEYS,
        /** Their number alone. */
        COUNT
    }

    /**
     * Writes a value.
     *
     * @param lease the key is deleted when this lease ends; 0 for none
     * @param previous whether the answer contains the key as it was before
     */
    record Put(Bytes key, Bytes value, long lease, boolean previous) implements Op {
        /** The key is deleted when the session ends. */
        public Put during(Session session) {
            return new Put(key, value, session.lease(), previous);
        }

        /** The answer contains the key as it was before. */
        public Put withPrevious() {
            return new Put(key, value, lease, true);
        }
    }

    /**
     * Deletes keys.
     *
     * @param previous whether the answer contains the deleted keys
     */
    record Delete(Keys keys, boolean previous) implements Op {
        /** The answer contains the deleted keys. */
        public Delete withPrevious() {
            return new Delete(keys, true);
        }
    }

    /** If all conditions hold, does {@code then}, else {@code otherwise}; all of it at one revision, or nothing. */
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
