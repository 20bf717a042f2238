package io.actd.pekko;

import io.actd.client.CallInterceptor;
import java.time.Duration;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Infers from the headers of a client's responses that the store was restored from a backup or recreated. Thread-safe.
 */
final class RestoreDetector implements CallInterceptor {
    /** A larger step between two responses is taken for the jump of a recovery. */
    private static final long MAX_REVISION_STEP = 100_000_000;

    // A recovery soon after another one makes a shorter jump. For each second between the two, it adds this much to
    // the revision and to the Raft term. An import raises only the term.
    private static final long REVISIONS_PER_SECOND = 10_000;
    private static final long TERMS_PER_SECOND = 1000;

    private final Consumer<String> onRestore;

    // All are 0 before the first response, and are written under the lock.
    private volatile long highestRevision;
    private long highestTerm;
    private long knownClusterId;

    /** @param onRestore gets the evidence, on a network thread and possibly several times */
    RestoreDetector(Consumer<String> onRestore) {
        this.onRestore = onRestore;
    }

    @Override
    public Listener onStart(String method, BiConsumer<String, String> headers) {
        long minRevision = highestRevision;
        return new Listener() {
            @Override
            public void onResponse(long clusterId, long revision, long raftTerm) {
                var evidence = check(clusterId, revision, raftTerm, minRevision);
                if (evidence != null) onRestore.accept(evidence);
            }

            @Override
            public void onComplete(String status, Duration elapsed) {}
        };
    }

    private synchronized @Nullable String check(long clusterId, long revision, long term, long minRevision) {
        long previous = highestRevision;
        long maxStep = term - highestTerm > TERMS_PER_SECOND ? REVISIONS_PER_SECOND : MAX_REVISION_STEP;
        String evidence = null;
        if (previous > 0 && clusterId != knownClusterId) {
            evidence = "its cluster ID has changed";
        } else if (revision < minRevision || (previous > 0 && revision - previous > maxStep)) {
            evidence = "its revision went from " + previous + " to " + revision;
        }
        knownClusterId = clusterId;
        highestTerm = Math.max(highestTerm, term);
        highestRevision = evidence == null ? Math.max(previous, revision) : revision;
        return evidence;
    }
}
