package io.actd.extensions.timeline;

import com.google.common.collect.Comparators;
import com.google.common.collect.ImmutableMap;
import io.actd.actors.member.MemberApi;
import io.actd.extensions.api.OpenedMember;
import io.actd.persistence.environment.Clock;
import io.actd.protocol.extension.ClientActivityResponse;
import io.actd.protocol.extension.HistoryPosition;
import io.actd.protocol.peer.PeerProto.Envelope;
import io.actd.protocol.peer.PeerProto.MemberReport;
import io.actd.protocol.peer.PeerProto.ReportRequest;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Asks members for what is new in their {@link RecentHistory}, and answers their requests. Callers share one request to
 * each peer, and its result for half a second. Thread-safe.
 */
public final class ReportExchange {
    private static final Duration MIN_TIMEOUT = Duration.ofSeconds(1);
    private static final Duration REUSE = Duration.ofMillis(500);

    /** One slow round trip may be due to a garbage collection, so it is repeated. */
    private static final int ATTEMPTS = 3;

    private final MemberApi member;
    private final RecentHistory history;
    private final Supplier<ClientActivityResponse> activity;
    private final Duration electionTimeout;
    private final ActorSystem<?> system;
    private final Clock clock;
    private final Map<Long, CompletableFuture<Observation>> shared = new ConcurrentHashMap<>();
    private final Map<Long, HistoryPosition> positions = new ConcurrentHashMap<>();

    private ReportExchange(OpenedMember opened, RecentHistory history, Supplier<ClientActivityResponse> activity) {
        this.member = opened.api();
        this.history = history;
        this.activity = activity;
        this.electionTimeout = opened.electionTimeout();
        this.system = opened.system();
        this.clock = member.state().current().clock();
    }

    /** Returns an exchange that answers the peers from now on. */
    static ReportExchange start(OpenedMember member, RecentHistory history, Supplier<ClientActivityResponse> activity) {
        var exchange = new ReportExchange(member, history, activity);
        var executor = member.system().executionContext();
        member.api()
                .queries()
                .serve(
                        Envelope.BodyCase.REPORT_REQUEST,
                        request -> CompletableFuture.supplyAsync(
                                () -> exchange.respond(request.getReportRequest()), executor));
        return exchange;
    }

    /** Asks all members at once, and returns the results by member ID. */
    public CompletionStage<Map<Long, Observation>> observeAll() {
        CompletionStage<ImmutableMap.Builder<Long, Observation>> all =
                CompletableFuture.completedStage(ImmutableMap.builder());
        for (var each : member.state().members().all()) {
            all = all.thenCombine(observe(each.getID()), (map, seen) -> map.put(each.getID(), seen));
        }
        return all.thenApply(ImmutableMap.Builder::buildOrThrow);
    }

    /** Starts to add what is new on the peers to the history. */
    void fetchFromPeers() {
        for (var each : member.state().members().all()) {
            if (each.getID() != member.memberId()) observe(each.getID());
        }
    }

    /**
     * Asks a member, which may be this one, and adds its samples and events to the history. Each attempt waits for an
     * election timeout, but for at least a second.
     */
    CompletionStage<Observation> observe(long id) {
        if (id != member.memberId() && !member.isConnected(id)) {
            return CompletableFuture.completedStage(Observation.NONE);
        }
        var result = new CompletableFuture<Observation>();
        var earlier = shared.putIfAbsent(id, result);
        if (earlier != null) return earlier;
        // The fetch runs in a stage, so that an exception completes the result too.
        CompletableFuture.completedStage(id).thenCompose(this::fetch).whenComplete((seen, failure) -> {
            if (failure == null) result.complete(seen);
            else result.completeExceptionally(failure);
            system.scheduler().scheduleOnce(REUSE, () -> shared.remove(id), system.executionContext());
        });
        return result;
    }

    private CompletionStage<Observation> fetch(long id) {
        positions.keySet().removeIf(this::isRemoved);
        history.removeSamplesIf(this::isRemoved);
        if (id != member.memberId()) return ask(id, ATTEMPTS);
        var report = withLastMinute(id, ownReport(HistoryPosition.getDefaultInstance()));
        return CompletableFuture.completedStage(new Observation(report, 0, 0));
    }

    private boolean isRemoved(long id) {
        return member.state().members().find(id) == null;
    }

    private CompletionStage<Observation> ask(long peer, int attempts) {
        return askOnce(peer).thenCompose(first -> {
            if (attempts == 1 || (first.hasResponded() && !first.isSlow(electionTimeout))) {
                return CompletableFuture.completedFuture(first);
            }
            if (!member.isConnected(peer)) return CompletableFuture.completedFuture(Observation.NONE);
            return ask(peer, attempts - 1)
                    .thenApply(next ->
                            first.hasResponded() && first.roundTripMillis() < next.roundTripMillis() ? first : next);
        });
    }

    private CompletionStage<Observation> askOnce(long peer) {
        var timeout = Comparators.max(MIN_TIMEOUT, electionTimeout);
        long sentMillis = history.monotonicMillis();
        long sentUnixMillis = clock.epochMillis();
        var after = positions.getOrDefault(peer, HistoryPosition.getDefaultInstance());
        var request = Envelope.newBuilder();
        request.getReportRequestBuilder().setId(member.nextRequestId()).setAfter(after);
        return member.queries()
                .ask(peer, request.build(), timeout)
                .thenApplyAsync(
                        response -> {
                            if (response.isEmpty()) {
                                return new Observation(MemberReport.getDefaultInstance(), timeout.toMillis(), 0);
                            }
                            var report = response.get().getReportResponse().getReport();
                            long roundTrip = history.monotonicMillis() - sentMillis;
                            history.addReport(peer, report, offset(report.getMonotonicMillis(), sentMillis, roundTrip));
                            positions.put(peer, report.getPosition());
                            return new Observation(
                                    withLastMinute(peer, report),
                                    roundTrip,
                                    offset(report.getUnixMillis(), sentUnixMillis, roundTrip));
                        },
                        system.executionContext());
    }

    /**
     * Returns by how much a peer's clock is certainly ahead. The peer has read its clock at some time during the round
     * trip. If that lasted from 100 to 120, a reading of 110 proves nothing, and a reading of 150 proves an offset of
     * 30.
     */
    private static long offset(long peerMillis, long sentMillis, long roundTripMillis) {
        return peerMillis - Math.clamp(peerMillis, sentMillis, sentMillis + roundTripMillis);
    }

    private MemberReport withLastMinute(long id, MemberReport report) {
        return report.toBuilder()
                .clearEvents()
                .clearSamples()
                .addAllSamples(history.lastMinute(id))
                .build();
    }

    private Envelope.Builder respond(ReportRequest request) {
        var response = Envelope.newBuilder();
        response.getReportResponseBuilder().setId(request.getId()).setReport(ownReport(request.getAfter()));
        return response;
    }

    private MemberReport ownReport(HistoryPosition after) {
        var report = history.report(after).setActivity(activity.get());
        for (var other : member.state().members().all()) {
            if (other.getID() != member.memberId() && !member.isConnected(other.getID())) {
                report.addDisconnectedPeers(other.getID());
            }
        }
        return report.build();
    }
}
