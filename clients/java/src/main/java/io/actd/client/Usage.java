package io.actd.client;

import java.util.List;

/**
 * What is stored under a prefix, from {@link Store#usage}.
 *
 * @param children each is the prefix plus everything up to and including the next delimiter, or a key without one
 * @param hotKeys the most often written keys, hottest first
 * @param nextPageToken for {@link Query#after}; empty on the last page, and unless the order is {@link Order#NAME}
 */
public record Usage(Entry total, List<Entry> children, List<Entry> hotKeys, Bytes nextPageToken) {
    /**
     * The figures of a prefix or a key.
     *
     * @param liveBytes the lengths of the keys, including any namespace, plus the lengths of their values
     * @param historyBytes the stored size of the older revisions, which a compaction would free
     * @param writesPerSecond puts and deletes, averaged over the last minute
     */
    public record Entry(Bytes prefix, long keys, long liveBytes, long historyBytes, double writesPerSecond) {}

    /** The order of the children: ascending by name, or descending by a figure. */
    public enum Order {
        NAME,
        KEYS,
        LIVE_BYTES,
        HISTORY_BYTES,
        WRITES
    }

    /** An immutable request for a report, e.g. {@code Usage.of("tenants/").orderBy(Order.LIVE_BYTES).limit(10)}. */
    public record Query(Bytes prefix, Bytes delimiter, Order order, int limit, int hotKeys, Bytes pageToken) {
        /** Splits the children at this delimiter instead of {@code /}. */
        public Query delimiter(String newDelimiter) {
            return new Query(prefix, Bytes.of(newDelimiter), order, limit, hotKeys, pageToken);
        }

        /** Sorts the children in this order instead of by name. */
        public Query orderBy(Order newOrder) {
            return new Query(prefix, delimiter, newOrder, limit, hotKeys, pageToken);
        }

        /** Returns at most this many children instead of 100. */
        public Query limit(int children) {
            return new Query(prefix, delimiter, order, children, hotKeys, pageToken);
        }

        /** Also returns up to this many of the most often written keys. */
        public Query hotKeys(int keys) {
            return new Query(prefix, delimiter, order, limit, keys, pageToken);
        }

        /** Continues after the report that had this {@link Usage#nextPageToken}. */
        public Query after(Bytes token) {
            return new Query(prefix, delimiter, order, limit, hotKeys, token);
        }
    }

    /** Returns the query for a prefix, which is empty for all keys. */
    public static Query of(String prefix) {
        return of(Bytes.of(prefix));
    }

    /** Like {@link #of(String)}, for a binary prefix. */
    public static Query of(Bytes prefix) {
        return new Query(prefix, Bytes.EMPTY, Order.NAME, 0, 0, Bytes.EMPTY);
    }
}
