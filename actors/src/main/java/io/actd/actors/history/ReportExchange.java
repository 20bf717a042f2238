package io.actd.actors.history;

import com.google.common.collect.Comparators;
import com.google.common.collect.ImmutableMap;
import io.actd.actors.api.PeerConnections;
import io.actd.actors.api.ReadApi;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.peer.PeerTransport;
import io.actd.persistence.environment.Clock;
import io.actd.protocol.Feature;
import io.actd.protocol.diagnosis.Observation;
import io.actd.protocol.extension.HistoryPosition;
import io.actd.protocol.peer.PeerProto.MemberReport;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Asks members for what is new in their {@link RecentHistory}, and answers their requests. Callers
 * share one request to each peer, and its result for half a second. Thread-safe.
 */
public final class ReportExchange {
    private static final Duration MIN_TIMEOUT = Duration.ofSeconds(1);
    private static final Duration REUSE = Duration.ofMillis(500);

    /** One slow round trip may be due to a garbage collection, so it is repeated. */
    private static final int ATTEMPTS = 3;

    private record Request(long peer, long id) {}

    private final ReadApi member;
    private final RecentHistory history;
    private final PeerConnections connections;
    private final PeerTransport peers;
    private final Duration electionTimeout;
    private final ActorSystem<?> system;
    private final Clock clock;
    private final AtomicLong requestIds;
    private final Map<Long, CompletableFuture<Observation>> shared = new ConcurrentHashMap<>();
    private final Map<Request, CompletableFuture<MemberReport>> pending = new ConcurrentHashMap<>();
    private final Map<Long, HistoryPosition> positions = new ConcurrentHashMap<>();

    /** Creates an exchange whose timeouts and callbacks run in {@code system}. */
    public ReportExchange(
            ReadApi member,
            RecentHistory history,
            PeerConnections connections,
            PeerTransport peers,
            Duration electionTimeout,
            ActorSystem<?> system) {
        this.member = member;
        this.history = history;
        this.connections = connections;
        this.peers = peers;
        this.electionTimeout = electionTimeout;
        this.system = system;
        this.clock = member.state().current().clock();
        this.requestIds = new AtomicLong(clock.nanoTime()); // a response to an earlier process must not match
    }

    /** Asks all members at once, and returns the results by member ID. */
    public CompletionStage<Map<Long, Observation>> observeAll() {
        CompletionStage<ImmutableMap.Builder<Long, Observation>> all =
                CompletableFuture.completedStage(ImmutableMap.builder());
        for (var each : member.state().members().all())
            all = all.thenCombine(observe(each.getID()), (map, seen) -> map.put(each.getID(), seen));
        return all.thenApply(ImmutableMap.Builder::buildOrThrow);
    }

    /** Starts to add what is new on the peers to the history. */
    public void fetchFromPeers() {
        for (var each : member.state().members().all()) {
            if (each.getID() != member.memberId()) observe(each.getID());
        }
    }

    /** Asks a member, which may be this one, and adds its samples and events to the history. Each of three attempts waits for an election timeout, and at least a second. */
    public CompletionStage<Observation> observe(long id) {
        if (id != member.memberId() && !canAsk(id)) return CompletableFuture.completedStage(Observation.NONE);
        var result = new CompletableFuture<Observation>();
        var earlier = shared.putIfAbsent(id, result);
        if (earlier != null) return earlier;
        // As a stage, so that an exception completes the result too.
        CompletableFuture.completedStage(id).thenCompose(this::fetch).whenComplete((seen, failure) -> {
            if (failure == null) result.complete(seen);
            else result.completeExceptionally(failure);
            after(REUSE, () -> shared.remove(id));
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

    private boolean canAsk(long peer) {
        var version = connections.versionOf(peer);
        return connections.isConnected(peer)
                && (member.state().members().allows(Feature.MEMBER_REPORTS)
                        || (version != null && version.has(Feature.MEMBER_REPORTS)));
    }

    private CompletableFuture<Observation> ask(long peer, int attempts) {
        return askOnce(peer).thenCompose(first -> {
            if (attempts == 1 || (first.hasResponded() && !first.isSlow(electionTimeout)))
                return CompletableFuture.completedFuture(first);
            if (!canAsk(peer)) return CompletableFuture.completedFuture(Observation.NONE);
            return ask(peer, attempts - 1)
                    .thenApply(next ->
                            first.hasResponded() && first.roundTripMillis() < next.roundTripMillis() ? first : next);
        });
    }

    private CompletableFuture<Observation> askOnce(long peer) {
        var request = new Request(peer, requestIds.incrementAndGet());
        var response = new CompletableFuture<MemberReport>();
        pending.put(request, response);
        var timeout = Comparators.max(MIN_TIMEOUT, electionTimeout);
        after(timeout, () -> complete(request, MemberReport.getDefaultInstance()));
        long sentMillis = history.monotonicMillis();
        long sentUnixMillis = clock.epochMillis();
        peers.send(new PeerMessage.ReportRequest(
                member.memberId(),
                peer,
                request.id,
                positions.getOrDefault(peer, HistoryPosition.getDefaultInstance())));
        return response.thenApply(report -> {
            if (!report.hasPosition()) return new Observation(report, timeout.toMillis(), 0);
            long roundTrip = history.monotonicMillis() - sentMillis;
            history.addReport(peer, report, offset(report.getMonotonicMillis(), sentMillis, roundTrip));
            positions.put(peer, report.getPosition());
            return new Observation(
                    withLastMinute(peer, report), roundTrip, offset(report.getUnixMillis(), sentUnixMillis, roundTrip));
        });
    }

    /** The peer has read its clock at some time during the round trip, so only a reading outside of it proves an offset. */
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

    private MemberReport ownReport(HistoryPosition after) {
        var report = history.report(after).addAllOtherIncarnations(connections.otherIncarnations());
        for (var other : member.state().members().all()) {
            if (other.getID() != member.memberId() && !connections.isConnected(other.getID()))
                report.addDisconnectedPeers(other.getID());
        }
        return report.build();
    }

    /** Sends this member's report, but not on the calling thread, which delivers the messages of Raft too. */
    public void onRequest(PeerMessage.ReportRequest request) {
        system.executionContext()
                .execute(() -> peers.send(new PeerMessage.ReportResponse(
                        member.memberId(), request.from(), request.id(), ownReport(request.after()))));
    }

    /** Completes the request, unless it has timed out. */
    public void onResponse(PeerMessage.ReportResponse response) {
        complete(new Request(response.from(), response.id()), response.report());
    }

    private void complete(Request request, MemberReport report) {
        var waiting = pending.remove(request);
        if (waiting != null) system.executionContext().execute(() -> waiting.complete(report));
    }

    private void after(Duration delay, Runnable task) {
        system.scheduler().scheduleOnce(delay, task, system.executionContext());
    }
}
