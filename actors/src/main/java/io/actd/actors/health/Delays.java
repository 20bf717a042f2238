package io.actd.actors.health;

import com.google.common.collect.EvictingQueue;
import com.google.common.collect.Ordering;
import io.actd.actors.member.MemberApi;
import io.actd.protocol.peer.PeerProto.Health;
import java.util.Queue;

/** Measures the delays of one member. Each is taken from several samples, so that a single pause does not count. Not thread-safe. */
final class Delays {
    private static final int SAMPLES = 5;

    /** Limits the lag that can be measured. */
    private static final int COMMIT_SAMPLES = 120;

    /** A request waits for the CPU of a member at least this often. */
    private static final int CPU_WAITS = 2;

    private record Commit(long index, long nanos) {}

    private final HealthMonitor.Dependencies dependencies;
    private final MemberApi member;
    private final Queue<Long> cpu = EvictingQueue.create(SAMPLES);
    private final Queue<Long> longerCpu = EvictingQueue.create(2 * SAMPLES);
    private final Queue<Long> wal = EvictingQueue.create(SAMPLES);
    private final Queue<Long> store = EvictingQueue.create(SAMPLES);
    private final Queue<Commit> unapplied = EvictingQueue.create(COMMIT_SAMPLES);
    private final Links links;
    private long peerCommitIndex;

    Delays(HealthMonitor.Dependencies dependencies, Links links) {
        this.links = links;
        this.dependencies = dependencies;
        this.member = dependencies.member();
    }

    void onReport(long peer, Health report, long nowNanos) {
        links.onReport(peer, report, nowNanos);
        peerCommitIndex = Math.max(peerCommitIndex, report.getCommitIndex());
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
                .setLinkMillis(links.majorityMillis(false));
    }

    /**
     * Returns a copy with higher estimates of the delays that vary widely. A leader compares its own estimates with these, so that a few
     * lucky samples do not make an equally slow peer look faster.
     */
    Health.Builder forPeers(Health.Builder own) {
        long cpuNanos =
                Ordering.<Long>natural().greatestOf(longerCpu, SAMPLES / 2 + 1).getLast();
        return own.clone().setCpuMillis(millis(cpuNanos)).setLinkMillis(links.majorityMillis(true));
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

    static int medianMillis(Queue<Long> samples) {
        return millis(samples.stream()
                .sorted()
                .skip((samples.size() - 1) / 2)
                .findFirst()
                .orElse(0L));
    }

    static int millis(long nanos) {
        return Math.clamp(nanos / 1_000_000, 0, Integer.MAX_VALUE);
    }
}
