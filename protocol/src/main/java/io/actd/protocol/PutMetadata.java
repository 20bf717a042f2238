package io.actd.protocol;

import io.actd.protocol.api.PutOptions;
import org.jspecify.annotations.Nullable;

/**
 * The metadata that changes the effect of a Put, or of all puts in a Txn, as the client sent it.
 *
 * @param ttl the value of {@value #TTL}, a positive number of seconds; null if absent
 * @param sequential the value of {@value #SEQUENTIAL}, {@code true} or {@code false}; null if absent
 */
public record PutMetadata(@Nullable String ttl, @Nullable String sequential) {
    /** The name of the entry that makes the keys expire. */
    public static final String TTL = "actd-ttl";

    /** The name of the entry that appends the revision to the keys; see {@link SequentialKeys}. */
    public static final String SEQUENTIAL = "actd-sequential";

    /** The metadata of a plain put. */
    public static final PutMetadata NONE = new PutMetadata(null, null);

    /** Returns a copy with this entry, unless it has one of that name already or does not know the name. */
    public PutMetadata with(String name, String value) {
        if (name.equals(TTL) && ttl == null) return new PutMetadata(value, sequential);
        return name.equals(SEQUENTIAL) && sequential == null ? new PutMetadata(ttl, value) : this;
    }

    /**
     * Returns the options, without a lease ID.
     *
     * @throws RequestException if a value is malformed
     */
    public PutOptions parse() {
        if (ttl == null && sequential == null) return PutOptions.getDefaultInstance();
        if (sequential != null && !sequential.equals("true") && !sequential.equals("false")) {
            throw new RequestException(EtcdError.INVALID_SEQUENTIAL);
        }
        return PutOptions.newBuilder()
                .setTtlSeconds(ttl == null ? 0 : parseSeconds(ttl))
                .setSequential("true".equals(sequential))
                .build();
    }

    private static long parseSeconds(String text) {
        try {
            long seconds = Long.parseLong(text);
            if (seconds > 0) return seconds;
        } catch (NumberFormatException e) {
            // reported below
        }
        throw new RequestException(EtcdError.INVALID_TTL);
    }
}
