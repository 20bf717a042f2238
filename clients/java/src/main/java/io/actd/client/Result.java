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
     * @param keyValues the key-values found, in the requested order
     * @param count the number of matching keys, including those beyond the limit
     */
    record GetResult(List<KeyValue> keyValues, long count, long revision) implements Result {
        /** The first key-value; empty if none was found. */
        public Optional<KeyValue> first() {
            return keyValues.isEmpty() ? Optional.empty() : Optional.of(keyValues.get(0));
        }

        /** Whether more keys match than were returned. */
        public boolean hasMore() {
            return count > keyValues.size();
        }
    }

    /**
     * The result of a put.
     *
     * @param key the key that was written, with its suffix if it is sequential
     * @param previous the key-value before the write; null if the key was new or the request did not ask for it
     */
    record PutResult(Bytes key, @Nullable KeyValue previous, long revision) implements Result {}

    /**
     * The result of a delete.
     *
     * @param count the number of deleted keys
     * @param previous the deleted key-values, if the request asked for them
     */
    record DeleteResult(long count, List<KeyValue> previous, long revision) implements Result {}

    /**
     * The result of a transaction.
     *
     * @param succeeded whether its conditions held
     * @param results one result for each operation that ran
     */
    record TxnResult(boolean succeeded, List<Result> results, long revision) implements Result {
        /**
         * The result of the read at that zero-based position.
         *
         * @throws IllegalArgumentException if that operation was not a read
         */
        public GetResult getResult(int position) {
            if (results.get(position) instanceof GetResult getResult) return getResult;
            throw new IllegalArgumentException("operation " + position + " is not a get");
        }
    }
}
