package io.actd.actors.health;

import com.google.common.collect.EvictingQueue;
import com.google.common.collect.Maps;
import com.google.common.math.IntMath;
import com.google.common.math.Stats;
import io.actd.actors.member.MemberApi;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.peer.PeerTransport;
import io.actd.protocol.peer.PeerProto.Health;
import java.util.Collections;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Measures the delays of the links to the other voters (ADR 26). Not thread-safe.
 *
 * <p>The announcements on the Stream give the round-trip time. The leader and its followers also exchange empty probes on the Pipeline, where they
 * wait behind entries and proposals. If these keep arriving late, a link is <i>congested</i>. All voters then send each other large probes, to learn
 * which links are wider.
 */
final class Links {
    /** A large message fills the queues of a link for a while. The shortest of this many round trips is what the link itself takes. */
    private static final int SAMPLES = 12;

    /** Batches take turns in the two directions of a link, so only some of the samples are late. */
    private static final int MIN_LATE_PROBES = 3;

    /** In intervals between two announcements. */
    private static final int LARGE_PROBE_INTERVAL = 40;

    private static final int MIN_PROBE_BYTES = 64 << 10;
    private static final int MAX_PROBE_BYTES = 1 << 20;

    private static final class Link {
        final Queue<Long> roundTrips = EvictingQueue.create(SAMPLES);
        Health report = Health.getDefaultInstance();

        /** The peer's clock minus this one, less the time that its last announcement took. */
        long offsetNanos;

        /** How much longer than an announcement its last large probe took. */
        int largeProbeMillis = Integer.MAX_VALUE;

        /** Whether each of its last empty probes in this term was late. */
        final Queue<Boolean> late = EvictingQueue.create(SAMPLES);
    }

    private final MemberApi member;
    private final PeerTransport peers;
    private final int lateMillis;
    private final Map<Long, Link> links = new TreeMap<>();
    private final Queue<Long> receivedBytes = EvictingQueue.create(SAMPLES);
    private long term;
    private int lateProbes;

    /** For how long enough probes have been late. Those behind a single large command leave the samples before the link counts as congested. */
    private long lateIntervals;

    /** Whether any voter reports a congested link that can be compared with the others. */
    private boolean congested;

    private long intervalsUntilLargeProbe;

    Links(HealthMonitor.Dependencies dependencies) {
        this.member = dependencies.member();
        this.peers = dependencies.peers();
        this.lateMillis = Delays.millis(dependencies.config().electionTimeout().toNanos() / 4);
    }

    /** Measures the round trip as NTP does, without a message of its own. */
    void onReport(long peer, Health report, long nowNanos) {
        var link = links.computeIfAbsent(peer, id -> new Link());
        link.offsetNanos = report.getSentNanos() - nowNanos;
        link.report = report;
        if (report.getEchoNanos() != 0) link.roundTrips.add(Math.abs(nowNanos - report.getEchoNanos()));
    }

    void onProbe(PeerMessage.Probe probe, long nowNanos) {
        var link = links.get(probe.from());
        if (link == null) return;
        int millis = Delays.millis(nowNanos + link.offsetNanos - probe.sentNanos());
        if (probe.paddingBytes() > 0) link.largeProbeMillis = millis;
        else link.late.add(millis > lateMillis);
    }

    /** Completes an announcement for this receiver. */
    Health addressedTo(long peer, Health.Builder health, long nowNanos) {
        var link = links.get(peer);
        return health.setEchoNanos(link == null ? 0 : nowNanos + link.offsetNanos)
                .setTransferMillis(link == null ? 0 : transferMillis(link))
                .setProbeBytes(requestedProbeBytes())
                .build();
    }

    private int transferMillis(Link from) {
        return congested ? Math.min(from.largeProbeMillis, lateMillis) : 0;
    }

    /** A large probe has what the congested link carries in one interval. Returns 0 if there is no such link. */
    private int requestedProbeBytes() {
        return lateIntervals <= SAMPLES
                ? 0
                : (int) Math.max(MIN_PROBE_BYTES, Stats.of(receivedBytes).sum() / lateProbes);
    }

    /** Sends the probes that are due. Call it after each announcement. */
    void probe(long nowNanos) {
        var status = member.status();
        var membership = member.state().membership();
        var voters = Maps.filterKeys(links, peer -> membership.isVoter(peer) && membership.isVoter(member.memberId()));
        int bytes = voters.values().stream()
                .mapToInt(link -> link.report.getProbeBytes())
                .reduce(requestedProbeBytes(), Math::max);
        congested = bytes > 0 && bytes <= MAX_PROBE_BYTES;
        int padding = --intervalsUntilLargeProbe <= 0 && congested ? bytes : 0;
        if (padding > 0) intervalsUntilLargeProbe = LARGE_PROBE_INTERVAL;
        else if (intervalsUntilLargeProbe == 0)
            links.values().forEach(link -> link.largeProbeMillis = Integer.MAX_VALUE);
        for (long peer : voters.keySet()) {
            if (padding > 0 || status.isLeader() || peer == status.leader())
                peers.send(new PeerMessage.Probe(member.memberId(), peer, nowNanos, padding));
        }
        receivedBytes.add(member.connections().takeCommandBytes());
        if (status.term() != term) links.values().forEach(link -> link.late.clear());
        term = status.term();
        lateProbes = voters.values().stream()
                .mapToInt(link -> Collections.frequency(link.late, true))
                .max()
                .orElse(0);
        lateIntervals = lateProbes >= MIN_LATE_PROBES ? lateIntervals + 1 : 0;
    }

    /** Returns a low or a high estimate of the delay to the nearest majority. Without a majority it is the longest possible. */
    int majorityMillis(boolean high) {
        links.keySet().removeIf(peer -> !member.connections().isConnected(peer));
        var membership = member.state().membership();
        return membership.voters().stream()
                .mapToInt(voter -> voter == member.memberId() ? 0 : delayMillis(links.get(voter), high))
                .sorted()
                .skip(membership.quorum() - 1L)
                .findFirst()
                .orElse(0);
    }

    private int delayMillis(@Nullable Link link, boolean high) {
        if (link == null || link.roundTrips.isEmpty()) return Integer.MAX_VALUE;
        int roundTrip = high ? Delays.medianMillis(link.roundTrips) : Delays.millis(Collections.min(link.roundTrips));
        int transfer = Math.max(link.report.getTransferMillis(), transferMillis(link));
        return IntMath.saturatedAdd(roundTrip, high || transfer >= lateMillis ? transfer : 0);
    }
}
