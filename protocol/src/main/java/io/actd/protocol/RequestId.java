package io.actd.protocol;

import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The ID that a client gives a write, so that the cluster applies it only once. It contains its creation time, by which
 * the cluster tells a new request from a retry that it no longer remembers.
 *
 * @param unixMillis the creation time by the client's clock
 * @param text the whole ID
 */
public record RequestId(long unixMillis, String text) {
    /** The name of the gRPC metadata and of the HTTP header. */
    public static final String HEADER = "actd-request-id";

    /**
     * If a Status request has the {@link #HEADER}, with any value, and the cluster supports request IDs, the storage
     * version in the response ends with this. etcd ignores unknown metadata, so a client must ask before it relies on IDs.
     */
    public static final String SUPPORTED_SUFFIX = "+" + HEADER;

    /** Precedes the cluster's time, in Unix milliseconds, at the end of an error about the time of an ID. */
    public static final String CLUSTER_TIME = "the cluster's time is ";

    private static final Pattern UUID = Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");
    private static final Pattern MILLIS_AND_TEXT = Pattern.compile("\\d{1,15}-.{1,128}");
    private static final int UUID_VERSION_AT = 14;

    /** Parses a UUIDv7 (RFC 9562) or {@code <Unix milliseconds>-<1 to 128 characters>}. Returns null for other text. */
    public static @Nullable RequestId parse(String text) {
        if (UUID.matcher(text).matches()) {
            if (text.charAt(UUID_VERSION_AT) != '7') return null;
            long millis = Long.parseLong(text.substring(0, 8) + text.substring(9, 13), 16);
            return new RequestId(millis, text.toLowerCase(Locale.ROOT));
        }
        if (!MILLIS_AND_TEXT.matcher(text).matches()) return null;
        return new RequestId(Long.parseLong(text, 0, text.indexOf('-'), 10), text);
    }
}
