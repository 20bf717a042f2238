package io.actd.protocol;

import java.util.Locale;
import java.util.UUID;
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
     * version in the response ends with this. etcd ignores unknown metadata, so a client must ask before it relies on
     * IDs.
     */
    public static final String SUPPORTED_SUFFIX = "+" + HEADER;

    /**
     * The end of an error about the time of an ID, in Unix milliseconds.
     *
     * @param nowMillis the clock of the member that received the request
     * @param usableMillis the time for new IDs until that clock reaches it; later than it only after a clock was set
     *     back, or IDs from the future were evicted
     */
    public record ClusterTime(long nowMillis, long usableMillis) {
        private static final Pattern TEXT = Pattern.compile(
                "actd: request ID.*?(?:new IDs need the time (\\d{1,15}); )?the cluster's time is (\\d{1,15})");

        /** Parses the text of an error. Returns null if it is not about the time of an ID. */
        public static @Nullable ClusterTime parse(String error) {
            var text = TEXT.matcher(error);
            if (!text.matches()) return null;
            long now = Long.parseLong(text.group(2));
            return new ClusterTime(now, text.group(1) == null ? now : Long.parseLong(text.group(1)));
        }

        @Override
        public String toString() {
            return (usableMillis > nowMillis ? "new IDs need the time " + usableMillis + "; " : "")
                    + "the cluster's time is " + nowMillis;
        }
    }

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
