package io.actd.actors.health;

import com.google.common.collect.EvictingQueue;
import com.google.common.collect.Ordering;
import io.actd.actors.member.MemberApi;
import io.actd.protocol.peer.PeerProto.Health;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.function.ToIntFunction;

/** Measures the delays of one member. Each is taken from several samples, so that a single pause does not count. Not thread-safe. */
final class Delays {
    private static final int SAMPLES = 5;

    /** A large message fills the queues of a link for a while. The shortest of this many round trips is what the link itself takes. */
    private static final int LINK_SAMPLES = 12;

    /** Limits the lag that can be measured. */
    private static final int COMMIT_SAMPLES = 120;

    /** A request waits for the CPU of a member at least this often. */
    private static final int CPU_WAITS = 2;

    private record Commit(long index, long nanos) {}

    private static final class Link {
        final Queue<Long> roundTrips = EvictingQueue.create(LINK_SAMPLES);

        /** The peer's clock minus this one, less the time that its last message took. */
        long offsetNanos;
    }

    private final HealthMonitor.Dependencies dependencies;
    private final MemberApi member;
    private final Queue<Long> cpu = EvictingQueue.create(SAMPLES);
    private final Queue<Long> longerCpu = EvictingQueue.create(2 * SAMPLES);
    private final Queue<Long> wal = EvictingQueue.create(SAMPLES);
    private final Queue<Long> store = EvictingQueue.create(SAMPLES);
    private final Queue<Commit> unapplied = EvictingQueue.create(COMMIT_SAMPLES);
    private final Map<Long, Link> links = new HashMap<>();
    private long peerCommitIndex;

    Delays(HealthMonitor.Dependencies dependencies) {
        this.dependencies = dependencies;
        this.member = dependencies.member();
    }

    /** Measures the round trip as NTP does, without a message of its own. */
    void onReport(long peer, Health report, long nowNanos) {
        var link = links.computeIfAbsent(peer, id -> new Link());
        link.offsetNanos = report.getSentNanos() - nowNanos;
        if (report.getEchoNanos() != 0) link.roundTrips.add(Math.abs(nowNanos - report.getEchoNanos()));
        peerCommitIndex = Math.max(peerCommitIndex, report.getCommitIndex());
    }

    long echoNanos(long peer, long nowNanos) {
        var link = links.get(peer);
        return link == null ? 0 : nowNanos + link.offsetNanos;
    }

    /** Takes a sample of each delay, when a timer has fired this much too late. */
    Health.Builder sample(long lateNanos, long nowNanos) {
        cpu.add(CPU_WAITS * lateNanos);
        longerCpu.add(CPU_WAITS * lateNanos);
        dependencies.walTimer().takeMeanNanos().ifPresent(wal::add);
        store.add(Math.max(lagNanos(nowNanos), stalledNanos()));
        return Health.newBuilder()
                .setCpuMillis(medianMillis(cpu))
                .setWalMillis(medianMillis(wal))
                .setStoreMillis(medianMillis(store))
                .setLinkMillis(linkMillis(roundTrips -> millis(Collections.min(roundTrips))));
    }

    /**
     * Returns a copy with higher estimates of the delays that vary widely. A leader compares its own estimates with these, so that a few
     * lucky samples do not make an equally slow peer look faster.
     */
    Health.Builder forPeers(Health.Builder own) {
        long cpuNanos =
                Ordering.<Long>natural().greatestOf(longerCpu, SAMPLES / 2 + 1).getLast();
        return own.clone().setCpuMillis(millis(cpuNanos)).setLinkMillis(linkMillis(Delays::medianMillis));
    }

    /** Returns whether the WAL was written often enough to judge it. The first writes of a process are slow. */
    boolean knowsWal() {
        return wal.size() == SAMPLES;
    }

    /** Returns for how long the store has been working on one entry or one flush. A flush delays nobody at first. */
    long stalledNanos() {
        long toleratedNanos = 2 * dependencies.config().electionTimeout().toNanos();
        return Math.max(
                member.state().applyingNanos(), dependencies.flushTimer().runningNanos() - toleratedNanos);
    }

    /** Returns for how long the oldest unapplied entry has been known to be committed. This member may not even have received it. */
    private long lagNanos(long nowNanos) {
        unapplied.add(new Commit(Math.max(peerCommitIndex, member.status().commitIndex()), nowNanos));
        long applied = member.state().appliedIndex();
        unapplied.removeIf(commit -> commit.index() <= applied);
        return unapplied.isEmpty() ? 0 : nowNanos - unapplied.element().nanos();
    }

    /** A member that cannot reach a majority has the longest possible delay. */
    private int linkMillis(ToIntFunction<Queue<Long>> estimate) {
        links.keySet().removeIf(peer -> !member.connections().isConnected(peer));
        var membership = member.state().membership();
        return membership.voters().stream()
                .mapToInt(voter -> roundTripMillis(voter, estimate))
                .sorted()
                .skip(membership.quorum() - 1L)
                .findFirst()
                .orElse(0);
    }

    private int roundTripMillis(long voter, ToIntFunction<Queue<Long>> estimate) {
        if (voter == member.memberId()) return 0;
        var link = links.get(voter);
        return link == null || link.roundTrips.isEmpty() ? Integer.MAX_VALUE : estimate.applyAsInt(link.roundTrips);
    }

    private static int medianMillis(Queue<Long> samples) {
        return millis(samples.stream()
                .sorted()
                .skip((samples.size() - 1) / 2)
                .findFirst()
                .orElse(0L));
    }

    private static int millis(long nanos) {
        return Math.clamp(nanos / 1_000_000, 0, Integer.MAX_VALUE);
    }
}
