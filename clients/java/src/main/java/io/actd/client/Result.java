package io.actd.client;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The answer to an {@link Op}. */
public sealed interface Result {
    /** The store's revision after the operation. */
    long revision();

    /**
     * Keys were read.
     *
     * @param items the keys found, in the requested order
     * @param count the number of all matching keys, also those beyond the limit
     */
    record Got(List<KeyValue> items, long count, long revision) implements Result {
        /** The first of them. */
        public Optional<KeyValue> first() {
            return items.isEmpty() ? Optional.empty() : Optional.of(items.getFirst());
        }

        /** Whether more match than were sent. */
        public boolean isPartial() {
            return count > items.size();
        }
    }

    /**
     * A value was written.
     *
     * @param previous the key before the write; null if it was new or the request did not ask for it
     */
    record Written(@Nullable KeyValue previous, long revision) implements Result {}

    /**
     * Keys were deleted.
     *
     * @param count the number of deleted keys
     * @param previous the deleted keys, if the request asked for them
     */
    record Deleted(long count, List<KeyValue> previous, long revision) implements Result {}

    /**
     * A transaction was done.
     *
     * @param succeeded whether its conditions held
     * @param results one result for each operation that was done
     */
    record Committed(boolean succeeded, List<Result> results, long revision) implements Result {
        /**
         * The result of the read at that position, counted from 0.
         *
         * @throws IllegalArgumentException if it was no read
         */
        public Got got(int position) {
            if (results.get(position) instanceof Got got) return got;
            throw new IllegalArgumentException("operation " + position + " is no get");
        }
    }
}
