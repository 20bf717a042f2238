package io.actd.extensions.standby;

import com.google.common.base.Ascii;
import com.google.common.primitives.Doubles;
import com.google.protobuf.TextFormat;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.mvcc.revision.KeyValueDecoder;
import io.actd.persistence.mvcc.revision.RevisionKeys;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/**
 * Observes for a few seconds whether the source has other clients than this standby. Their writes are the revisions
 * that no member has forwarded, and the source's metrics count their streams. Reads cannot be seen.
 */
final class OtherClients {
    /**
     * What was seen.
     *
     * @param activities one clause for each kind of use
     * @param unseen the members of the source whose metrics could not be read
     */
    record Report(List<String> activities, Set<URI> unseen) {}

    private static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final int MAX_REVISIONS = ForwardedRevisions.CAPACITY / 4;

    private static final String WATCH_STREAMS = "etcd_debugging_mvcc_watch_stream_total ";
    private static final String STARTED_CALLS = "grpc_server_started_total{";
    private static final String ENDED_CALLS = "grpc_server_handled_total{";
    private static final String KEEP_ALIVE = "grpc_method=\"LeaseKeepAlive\"";

    private final Attempt attempt;
    private final LocalMember member;
    private final Set<URI> unseen = new LinkedHashSet<>();

    // The least of all samples, because the standby's own streams come and go.
    private long watchStreams = Long.MAX_VALUE;
    private long keepAliveStreams = Long.MAX_VALUE;

    OtherClients(Attempt attempt) {
        this.attempt = attempt;
        this.member = attempt.member;
    }

    CompletionStage<Report> observe() {
        long first = member.revision();
        return sampleAndPause().thenCompose(done -> sampleAndPause()).thenCompose(done -> {
            long last = member.revision();
            long after = Math.max(first, last - MAX_REVISIONS);
            // The pause lets the responses to the last forwarded writes arrive.
            return sampleAndPause()
                    .thenCompose(paused -> attempt.await(member.forwardedRevisions.collect(member.api, after)))
                    .thenApply(forwarded -> report(after, last, forwarded));
        });
    }

    private CompletionStage<?> sampleAndPause() {
        var pause = attempt.sleep(INTERVAL);
        return Stages.all(attempt.source.members().stream().map(this::metrics).toList())
                .thenCompose(pages -> {
                    var lines = pages.stream().flatMap(List::stream).toList();
                    watchStreams = Math.min(watchStreams, sum(lines, WATCH_STREAMS));
                    keepAliveStreams = Math.min(keepAliveStreams, sum(lines, STARTED_CALLS) - sum(lines, ENDED_CALLS));
                    return pause;
                });
    }

    private CompletionStage<List<String>> metrics(SourceMember of) {
        var page =
                of.transport().metrics(of.url(), line -> line.startsWith(WATCH_STREAMS) || line.contains(KEEP_ALIVE));
        return attempt.await(page).exceptionally(failure -> List.of()).thenApply(lines -> {
            if (lines.isEmpty()) unseen.add(of.url());
            return lines;
        });
    }

    private static long sum(List<String> lines, String prefix) {
        return lines.stream()
                .filter(line -> line.startsWith(prefix))
                .map(line -> Doubles.tryParse(line.substring(line.lastIndexOf(' ') + 1)))
                .mapToLong(value -> value == null ? 0 : value.longValue())
                .sum();
    }

    private Report report(long afterRevision, long lastRevision, Set<Long> forwarded) {
        var activities = new ArrayList<String>();
        int writes = 0;
        var example = "";
        var jumps = member.store().jumps();
        for (long revision = afterRevision + 1; revision <= lastRevision; revision = jumps.ceiling(revision + 1)) {
            var key = forwarded.contains(revision) ? "" : keyWrittenAt(revision);
            if (key.isEmpty()) continue;
            writes++;
            example = key;
        }
        if (writes > 0) activities.add("they have made " + writes + " writes just now, such as of \"" + example + "\"");
        long watches = watchStreams - 1; // one is the standby's
        if (watches > 0) activities.add("they have " + watches + " watch streams");
        if (keepAliveStreams > 0) activities.add("they have " + keepAliveStreams + " keep-alive streams");
        return new Report(activities, unseen);
    }

    /** Returns the first key of a revision, as text. It is empty if the revision may be the expiry of a lease. */
    private String keyWrittenAt(long revision) {
        var store = member.store();
        if (revision <= store.compactedRevision()) return "";
        try (var records =
                store.backend().scan(Bucket.KEY, RevisionKeys.start(revision), RevisionKeys.start(revision + 1))) {
            if (!records.next()) return "";
            var key = KeyValueDecoder.parse(records.value()).getKey();
            if (RevisionKeys.isTombstone(records.key())) {
                var deleted = store.getAt(key, revision - 1);
                if (deleted == null || deleted.getLease() != 0) return "";
            }
            return Ascii.truncate(TextFormat.escapeBytes(key), 100, "...");
        }
    }
}
