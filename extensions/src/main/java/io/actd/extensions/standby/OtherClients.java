package io.actd.extensions.standby;

import io.actd.extensions.standby.source.SourceException;
import io.actd.protocol.api.ClusterGrpc;
import io.actd.protocol.api.MemberListRequest;
import io.actd.protocol.extension.StandbyStatus.SourceFailure;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/**
 * Observes for a few seconds whether the source has other clients than this standby. Its metrics count the open
 * streams, and all calls by the API version that they name. The standby sends its own name there, also with what it
 * forwards.
 */
final class OtherClients {
    /**
     * What was seen.
     *
     * @param activities one clause for each kind of use
     * @param doubts one clause for each reason why a client may have been overlooked
     * @param unreachable the addresses at which nothing listens
     */
    record Report(List<String> activities, Set<String> doubts, List<URI> unreachable) {}

    private static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final int INTERVALS = 3;

    private static final String CALLS = "etcd_server_client_requests_total{";
    private static final String WATCH_STREAMS = "etcd_debugging_mvcc_watch_stream_total ";
    private static final String STARTED_CALLS = "grpc_server_started_total{";
    private static final String ENDED_CALLS = "grpc_server_handled_total{";
    private static final String KEEP_ALIVE = "grpc_method=\"LeaseKeepAlive\"";

    private final Attempt attempt;
    private final String ownLabel;
    private final List<SourceMember> observed = new ArrayList<>();
    private final Set<Long> observedIds = new HashSet<>();
    private final List<URI> unreachable = new ArrayList<>();
    private final Set<String> doubts = new LinkedHashSet<>();

    /** The last reading of each member's counter. */
    private final Map<URI, Long> counted = new HashMap<>();

    private int samples;
    private long calls;

    // The least of all samples, because the standby's own streams come and go.
    private long watchStreams = Long.MAX_VALUE;
    private long keepAliveStreams = Long.MAX_VALUE;

    OtherClients(Attempt attempt) {
        this.attempt = attempt;
        this.ownLabel = '"' + Fence.standbyName(Fence.idOf(attempt.member)) + '"';
    }

    CompletionStage<Report> observe() {
        return Stages.all(attempt.source.members().stream().map(this::identify).toList())
                .thenCompose(identified -> findUnnamedMembers())
                .thenCompose(listed -> attempt.repeat(() -> sample().thenCompose(sampled ->
                        samples++ < INTERVALS ? attempt.sleep(INTERVAL).thenApply(slept -> true) : Stages.of(false))))
                .thenApply(done -> report());
    }

    private CompletionStage<Void> identify(SourceMember member) {
        var identified = member.status().thenAccept(status -> {
            if (observedIds.add(status.getHeader().getMemberId())) observed.add(member);
        });
        return Stages.recover(identified, SourceException.class, failure -> {
            if (failure.kind() == SourceFailure.UNREACHABLE) unreachable.add(member.url());
            else doubts.add(member.url() + " does not report its status: " + failure.text());
            return Stages.done();
        });
    }

    private CompletionStage<Void> findUnnamedMembers() {
        return attempt.source
                .onAnyMember(
                        from -> from.call(ClusterGrpc.getMemberListMethod(), MemberListRequest.getDefaultInstance()))
                .thenAccept(list -> {
                    long started = list.getMembersList().stream()
                            .filter(each -> !each.getName().isEmpty())
                            .count();
                    int named = observedIds.size() + unreachable.size() + doubts.size();
                    if (named < started) {
                        doubts.add("--standby-of names only " + named + " of its " + started + " members");
                    }
                });
    }

    private CompletionStage<Void> sample() {
        return Stages.all(observed.stream().map(this::countCalls).toList()).thenAccept(pages -> {
            var lines = pages.stream().flatMap(List::stream).toList();
            watchStreams = Math.min(watchStreams, SourceMember.sum(lines, WATCH_STREAMS));
            keepAliveStreams = Math.min(
                    keepAliveStreams, SourceMember.sum(lines, STARTED_CALLS) - SourceMember.sum(lines, ENDED_CALLS));
        });
    }

    /** Adds the new calls of other clients, and returns the metrics of the member. */
    private CompletionStage<List<String>> countCalls(SourceMember of) {
        var page = of.metrics(
                        line -> line.startsWith(CALLS) || line.startsWith(WATCH_STREAMS) || line.contains(KEEP_ALIVE))
                .thenApply(lines -> {
                    if (lines.stream().noneMatch(line -> line.contains(ownLabel))) {
                        doubts.add("the metrics of " + of.url() + " do not count calls");
                    }
                    long total = SourceMember.sum(
                            lines.stream()
                                    .filter(line -> !line.contains(ownLabel))
                                    .toList(),
                            CALLS);
                    long before = Objects.requireNonNullElse(counted.put(of.url(), total), total);
                    if (total < before) doubts.add(of.url() + " has restarted");
                    else calls += total - before;
                    return lines;
                });
        return Stages.recover(page, SourceException.class, failure -> {
            doubts.add("its metrics cannot be read: " + failure.text());
            return Stages.of(List.of());
        });
    }

    private Report report() {
        var activities = new ArrayList<String>();
        if (calls > 0) activities.add("they have made " + calls + " calls just now");
        long watches = watchStreams - 1; // one is the standby's
        if (watches > 0) activities.add("they have " + watches + " watch streams");
        if (keepAliveStreams > 0) activities.add("they have " + keepAliveStreams + " keep-alive streams");
        return new Report(activities, doubts, unreachable);
    }
}
