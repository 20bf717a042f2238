package io.actd.client;

/**
 * A key with its value and metadata at some revision of the store.
 *
 * @param createRevision the revision at which the key was created
 * @param modRevision the revision of its last write
 * @param version 1 for a new key, incremented by each later write
 * @param lease the ID of the lease that the key is attached to; 0 for none
 */
public record KeyValue(Bytes key, Bytes value, long createRevision, long modRevision, long version, long lease) {
    /** The value, read as UTF-8. */
    public String asString() {
        return value.toString();
    }

    /**
     * The value, read as a decimal number.
     *
     * @throws NumberFormatException if the value is not a decimal number
     */
    public long asLong() {
        return value.asLong();
    }
}
