package io.actd.extensions.timeline;

import io.actd.persistence.environment.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The peer URLs at which this member has recently met another cluster, or another incarnation of its own. Thread-safe.
 */
final class OtherIncarnations {
    /** How long a URL is remembered. This must be longer than the interval at which it is seen again. */
    private static final Duration TTL = Duration.ofSeconds(30);

    // The URLs are bounded, because any process that reaches the peer port can claim some.
    private static final int MAX_URLS = 16;
    private static final int MAX_URL_CHARS = 300;

    private final Clock clock;
    private final Map<String, Long> seenNanos = new TreeMap<>();

    OtherIncarnations(Clock clock) {
        this.clock = clock;
    }

    synchronized void add(String url) {
        var known = urls();
        if (url.length() <= MAX_URL_CHARS && (known.size() < MAX_URLS || known.contains(url))) {
            seenNanos.put(url, clock.nanoTime());
        }
    }

    synchronized List<String> urls() {
        long now = clock.nanoTime();
        seenNanos.values().removeIf(seen -> now - seen > TTL.toNanos());
        return List.copyOf(seenNanos.keySet());
    }
}
