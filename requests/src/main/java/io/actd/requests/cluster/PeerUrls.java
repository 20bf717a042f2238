package io.actd.requests.cluster;

import java.util.List;
import java.util.regex.Pattern;

/** Validates and normalizes the peer URLs in membership requests. */
final class PeerUrls {
    private static final Pattern VALID =
            Pattern.compile("https?://(\\[[0-9a-fA-F:.%]+]|[^\\s/?#:\\[\\]@%]*):\\d{0,5}|unixs?://\\S+");

    private static final int MAX_URLS = 32;
    private static final int MAX_URL_LENGTH = 512;

    private PeerUrls() {}

    /**
     * Returns whether there are too many URLs, or one is too long. Every member keeps the URLs in memory, and repeats
     * them in each list of members.
     */
    static boolean areTooLong(List<String> urls) {
        return urls.size() > MAX_URLS || urls.stream().anyMatch(url -> url.length() > MAX_URL_LENGTH);
    }

    /** Returns the URLs trimmed and sorted; empty if there are none, or if one is invalid (spec M-3). */
    static List<String> normalize(List<String> given) {
        var urls = given.stream().map(String::strip).sorted().toList();
        return urls.stream().allMatch(url -> VALID.matcher(url).matches()) ? urls : List.of();
    }
}
