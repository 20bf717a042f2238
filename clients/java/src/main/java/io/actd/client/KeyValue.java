package io.actd.client;

/**
 * A key with its value, as it was at some revision of the store.
 *
 * @param createRevision revision at which the key was created
 * @param modRevision revision of its newest value
 * @param version 1 for a new key, one more for each later value
 * @param lease when this lease ends, the key is deleted; 0 for none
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
