package io.actd.actors.health;

import com.google.common.collect.EvictingQueue;
import com.google.common.collect.Ordering;
import io.actd.actors.api.Problem;
import io.actd.actors.member.MemberApi;
import io.actd.protocol.peer.PeerProto.Health;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Measures the delays of one member. Each has several samples, so that one pause does not count. Not thread-safe. */
final class DelaySampler {
    private static final int SAMPLES = 5;

    /** A large message fills the queues of a link for a while. The shortest of this many round trips is the link's. */
    private static final int ROUND_TRIP_SAMPLES = 12;

    /** Limits the lag that can be measured. */
    private static final int COMMIT_SAMPLES = 120;

    /** A request waits for the CPU of a member at least this often. */
    private static final int CPU_WAITS = 2;

    /** The value of a counter at some time. */
    private record Sample(long value, long nanos) {}

    private static final class Link {
        final Queue<Long> roundTrips = EvictingQueue.create(ROUND_TRIP_SAMPLES);

        /** The peer's clock minus this one, less the time that its last announcement took. */
        long offsetNanos;
    }

    private final DelayMonitor.Dependencies dependencies;
    private final MemberApi member;
    private final long timeoutNanos;
    private final Queue<Long> cpu = EvictingQueue.create(SAMPLES);
    private final Queue<Long> longerCpu = EvictingQueue.create(2 * SAMPLES);
    private final Queue<Long> wal = EvictingQueue.create(SAMPLES);
    private final Queue<Long> store = EvictingQueue.create(SAMPLES);
    private final Queue<Sample> cpuTimes = EvictingQueue.create(SAMPLES);
    private final Queue<Sample> unapplied = EvictingQueue.create(COMMIT_SAMPLES);
    private final Map<Long, Link> links = new TreeMap<>();
    private long peerCommitIndex;

    /** The total time in which this process did not run. It does not count against the store. */
    private long pausedNanos;

    /** The applied index, since when it has been behind the commit index. */
    private Sample applied = new Sample(-1, 0);

    DelaySampler(DelayMonitor.Dependencies dependencies) {
        this.dependencies = dependencies;
        this.member = dependencies.member();
        this.timeoutNanos = dependencies.config().electionTimeout().toNanos();
    }

    /** Measures the round trip as NTP does, without a message of its own. */
    void onReport(long peer, Health report, long nowNanos) {
        var link = links.computeIfAbsent(peer, id -> new Link());
        link.offsetNanos = report.getSentNanos() - nowNanos;
        if (report.getEchoNanos() != 0) link.roundTrips.add(Math.abs(nowNanos - report.getEchoNanos()));
        peerCommitIndex = Math.max(peerCommitIndex, report.getCommitIndex());
    }

    /** Returns a time that the peer's clock has certainly reached, or 0 if none is known. */
    long echoNanos(long peer, long nowNanos) {
        var link = links.get(peer);
        return link == null ? 0 : nowNanos + link.offsetNanos;
    }

    /** Takes a sample of each delay when a timer has fired this much too late. Returns the problems of the store. */
    Set<Problem> sample(long lateNanos, long nowNanos) {
        pausedNanos += lateNanos;
        cpu.add(CPU_WAITS * lateNanos);
        longerCpu.add(CPU_WAITS * lateNanos);
        cpuTimes.add(new Sample(dependencies.clock().processCpuNanos(), nowNanos));
        dependencies.walTimer().takeMeanNanos().ifPresent(wal::add);
        links.keySet().removeIf(peer -> !member.connections().isConnected(peer));
        return sampleStore(nowNanos - pausedNanos);
    }

    private Set<Problem> sampleStore(long runningNanos) {
        long commitIndex = member.status().commitIndex();
        long appliedIndex = member.state().appliedIndex();
        // A member gets no entries from a new leader before it has synced the new term.
        long expectedIndex = dependencies.walTimer().runningNanos() > timeoutNanos
                ? Math.max(peerCommitIndex, commitIndex)
                : commitIndex;
        if (appliedIndex != applied.value() || appliedIndex >= expectedIndex) {
            applied = new Sample(appliedIndex, runningNanos);
        }
        // This member may not even have received the entries that its peers have committed.
        unapplied.add(new Sample(Math.max(peerCommitIndex, commitIndex), runningNanos));
        unapplied.removeIf(commit -> commit.value() <= appliedIndex);
        long lagNanos =
                unapplied.isEmpty() ? 0 : runningNanos - unapplied.element().nanos();
        // A flush delays nobody at first.
        long blockedNanos = Math.max(
                member.state().applyingNanos(), dependencies.flushTimer().runningNanos() - 2 * timeoutNanos);
        store.add(Math.max(lagNanos, blockedNanos));

        var problems = EnumSet.noneOf(Problem.class);
        if (runningNanos - applied.nanos() > timeoutNanos) problems.add(Problem.STALLED);
        if (lagNanos > dependencies.config().requestTimeout().toNanos()) problems.add(Problem.FAR_BEHIND);
        if (blockedNanos > timeoutNanos) problems.add(Problem.HUNG);
        return problems;
    }

    /**
     * Returns the delays, once there is a sample. A member judges itself by low estimates and announces high ones, so
     * that a few lucky samples do not make an equally slow peer look faster.
     */
    Health.Builder estimate(boolean high) {
        long highCpuNanos =
                Ordering.<Long>natural().greatestOf(longerCpu, SAMPLES / 2 + 1).getLast();
        var first = cpuTimes.element();
        var last = List.copyOf(cpuTimes).getLast();
        return Health.newBuilder()
                .setCpuMillis(high ? millis(highCpuNanos) : medianMillis(cpu))
                .setWalMillis(high || wal.size() == SAMPLES ? medianMillis(wal) : 0) // the first writes are slow
                .setStoreMillis(medianMillis(store))
                .setLinkMillis(majorityMillis(high))
                .setCpuPercent(
                        (int) (100 * (last.value() - first.value()) / Math.max(1, last.nanos() - first.nanos())));
    }

    /** Returns the round-trip time to the nearest majority. Without a majority it is the longest possible. */
    private int majorityMillis(boolean high) {
        var membership = member.state().membership();
        return membership.voters().stream()
                .mapToInt(voter -> voter == member.memberId() ? 0 : roundTripMillis(links.get(voter), high))
                .sorted()
                .skip(membership.quorum() - 1L)
                .findFirst()
                .orElse(0);
    }

    private static int roundTripMillis(@Nullable Link link, boolean high) {
        if (link == null || link.roundTrips.isEmpty()) return Integer.MAX_VALUE;
        return high ? medianMillis(link.roundTrips) : millis(Collections.min(link.roundTrips));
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
