package io.actd.simulation.client;

import io.actd.actors.peer.PeerMessage;
import io.actd.protocol.EtcdError;
import io.actd.raft.Message;
import io.actd.simulation.cluster.Host;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Checks that calls are served and that the leader does not change. Both must hold once the cluster has had no fault
 * for a while, and within a healthy majority once it has had time to adapt to the faults of the minority.
 */
public final class LivenessChecker {
    /** The maximum observed over several hundred seeds was three seconds, for an election or a start. */
    static final Duration RECOVERY_TIMEOUT = Duration.ofSeconds(8);

    /**
     * The time that a majority may need to recover: the leader may have to notice that it is partitioned, its peers
     * that it is silent, all with drifting clocks, and votes may split. The observed maximum is lower.
     */
    public static final Duration MAJORITY_RECOVERY_TIMEOUT = Duration.ofSeconds(8);

    /** The time from the last request to install a snapshot until the member serves calls. */
    private static final Duration INSTALL_TIMEOUT = Duration.ofSeconds(2);

    /** For ten election timeouts, a leader does not send a snapshot again that a member has lost in a crash. */
    static final Duration SNAPSHOT_RESEND_DELAY = Duration.ofSeconds(10);

    private final LongSupplier now;
    private final LongSupplier stableSince;
    private final List<Host> hosts;
    private final Consumer<String> onViolation;
    private final Map<Long, Long> lastInstallNanos = new HashMap<>();
    private List<Host> majority = List.of();
    private long majoritySince;
    private long lastFailedCallNanos;
    private long leader;

    /**
     * Creates a checker.
     *
     * @param stableSince supplies the time of the last fault or start; leader changes do not count
     * @param onViolation receives violated invariants
     */
    public LivenessChecker(LongSupplier now, LongSupplier stableSince, List<Host> hosts, Consumer<String> onViolation) {
        this.now = now;
        this.stableSince = stableSince;
        this.hosts = hosts;
        this.onViolation = onViolation;
    }

    /** Declares that these members have no faults and can reach each other, until {@link #endMajorityCheck}. */
    public void beginMajorityCheck(List<Host> members) {
        majority = List.copyOf(members);
        majoritySince = now.getAsLong();
        lastFailedCallNanos = majoritySince;
    }

    /**
     * Records that a member starts, has exited or is about to exit: a majority that includes it needs time to recover.
     */
    public void recordDisturbance(Host host) {
        if (majority.contains(host)) majoritySince = now.getAsLong();
    }

    /**
     * Records the exit of a member's process. A member outside the majority may be the leader, for example until its
     * disk is full; the majority then needs time for an election.
     */
    public void onProcessExit(Host host) {
        if (host.memberId() != leader) return;
        leader = 0;
        majoritySince = now.getAsLong();
    }

    /** Ends the majority check. Returns the nanoseconds until the majority served all calls; 0 if no call failed. */
    public long endMajorityCheck() {
        long neededNanos = Math.max(0, lastFailedCallNanos - majorityFaultFreeSinceNanos());
        majority = List.of();
        return neededNanos;
    }

    /** Checks that an election is justified by a recent fault. */
    public void onLeaderElected(long member) {
        leader = member;
        long at = now.getAsLong();
        if (hasRecovered(at)) {
            onViolation.accept("LEADER_STAYS new leader, but no fault since " + faultFreeSinceNanos());
        }
        if (hasMajorityRecovered(at)) {
            onViolation.accept(
                    "LEADER_STAYS new leader, but the majority is healthy since " + majorityFaultFreeSinceNanos());
        }
    }

    /**
     * Allows more time to recover if a member is told to install a snapshot, or a leader in the faulty minority hands
     * over.
     */
    public void onSent(PeerMessage message) {
        if (message instanceof PeerMessage.Raft(Message.InstallSnapshot install)) {
            lastInstallNanos.put(install.to(), now.getAsLong());
        }
        if (message instanceof PeerMessage.Raft(Message.TimeoutNow transfer)
                && transfer.from() == leader
                && !isInMajority(leader)
                && isInMajority(transfer.to())) {
            leader = 0;
            majoritySince = now.getAsLong();
        }
    }

    private boolean isInMajority(long member) {
        return majority.stream().anyMatch(host -> host.memberId() == member);
    }

    /** Checks that a call that was not served is justified by a recent fault, or by a small memory budget. */
    void onCallCompleted(Host host, long callNanos, CallResult result) {
        boolean shed = result.is(EtcdError.TOO_MANY_REQUESTS) || result.is(EtcdError.RESPONSE_DROPPED);
        boolean expected =
                shed ? host.hasSmallBudgets() : Recorder.isKnown(result) || result.is(EtcdError.RESULT_UNAVAILABLE);
        if (expected || !host.isInService()) return;
        var installNanos = lastInstallNanos.get(host.memberId());
        boolean installing = installNanos != null && callNanos < installNanos + INSTALL_TIMEOUT.toNanos();
        long atNanos = callNanos - (installing ? SNAPSHOT_RESEND_DELAY.toNanos() : 0);
        var call = host.name() + " called at " + callNanos + ": " + result;
        if (hasRecovered(atNanos)) {
            onViolation.accept("AVAILABLE_WITHOUT_FAULTS " + call + ", but no fault since " + faultFreeSinceNanos());
        }
        if (!majority.contains(host)) return;
        lastFailedCallNanos = Math.max(lastFailedCallNanos, atNanos);
        if (hasMajorityRecovered(atNanos)) {
            onViolation.accept("LIVENESS_OF_MAJORITY " + call + ", but the majority is healthy since "
                    + majorityFaultFreeSinceNanos());
        }
    }

    private boolean hasRecovered(long atNanos) {
        return atNanos >= faultFreeSinceNanos() + RECOVERY_TIMEOUT.toNanos();
    }

    private boolean hasMajorityRecovered(long atNanos) {
        return !majority.isEmpty() && atNanos >= majorityFaultFreeSinceNanos() + MAJORITY_RECOVERY_TIMEOUT.toNanos();
    }

    /** Returns the end of the last slow sync, which may be long after the end of its fault. */
    public long slowUntilNanos() {
        return slowUntil(hosts);
    }

    private long faultFreeSinceNanos() {
        return Math.max(stableSince.getAsLong(), slowUntilNanos());
    }

    private long majorityFaultFreeSinceNanos() {
        return Math.max(majoritySince, slowUntil(majority));
    }

    private static long slowUntil(List<Host> candidates) {
        return candidates.stream()
                .mapToLong(host -> host.disk().slowUntilNanos())
                .max()
                .orElse(0);
    }
}
