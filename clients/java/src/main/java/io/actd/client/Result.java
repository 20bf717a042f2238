package io.actd.client;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The result of an {@link Op}. */
public sealed interface Result {
    /** The store's revision after the operation. */
    long revision();

    /**
     * The result of a read.
     *
     * @param items the key-values found, in the requested order
     * @param count the number of matching keys, including those beyond the limit
     */
    record Got(List<KeyValue> items, long count, long revision) implements Result {
        /** The first key-value; empty if none was found. */
        public Optional<KeyValue> first() {
            return items.isEmpty() ? Optional.empty() : Optional.of(items.getFirst());
        }

        /** Whether more keys match than were returned. */
        public boolean isPartial() {
            return count > items.size();
        }
    }

    /**
     * The result of a put.
     *
     * @param previous the key-value before the write; null if the key was new or the request did not ask for it
     */
    record Written(@Nullable KeyValue previous, long revision) implements Result {}

    /**
     * The result of a delete.
     *
     * @param count the number of deleted keys
     * @param previous the deleted key-values, if the request asked for them
     */
    record Deleted(long count, List<KeyValue> previous, long revision) implements Result {}

    /**
     * The result of a transaction.
     *
     * @param succeeded whether its conditions held
     * @param results one result for each operation that ran
     */
    record Committed(boolean succeeded, List<Result> results, long revision) implements Result {
        /**
         * The result of the read at that zero-based position.
         *
         * @throws IllegalArgumentException if that operation was not a read
         */
        public Got got(int position) {
            if (results.get(position) instanceof Got got) return got;
            throw new IllegalArgumentException("operation " + position + " is not a get");
        }
    }
}
