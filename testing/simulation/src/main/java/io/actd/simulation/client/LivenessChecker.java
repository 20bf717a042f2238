package io.actd.simulation.client;

import io.actd.simulation.cluster.Host;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Checks that calls are answered and that leaders stay. Both must hold when the cluster had no fault for a while, and in an
 * undisturbed majority after it has had time to recover from the faults of the others.
 */
public final class LivenessChecker {
    /** The longest time in some hundred seeds was three seconds, for an election or a start. */
    static final Duration RECOVERY_TIMEOUT = Duration.ofSeconds(8);

    /**
     * The time that a majority may need: a leader may have to notice that it is cut off, the others that it is silent, with
     * inexact clocks, and votes may split. The longest observed time is shorter.
     */
    public static final Duration MAJORITY_RECOVERY_TIMEOUT = Duration.ofSeconds(8);

    private final LongSupplier now;
    private final LongSupplier stableSince;
    private final List<Host> hosts;
    private final Consumer<String> onViolation;
    private List<Host> majority = List.of();
    private long majoritySince;
    private long lastFailedCallNanos;
    private long leader;

    /**
     * @param stableSince time since which there was no fault and no start; changes of leader do not count
     * @param onViolation gets broken promises
     */
    public LivenessChecker(LongSupplier now, LongSupplier stableSince, List<Host> hosts, Consumer<String> onViolation) {
        this.now = now;
        this.stableSince = stableSince;
        this.hosts = hosts;
        this.onViolation = onViolation;
    }

    /** From now on these members have no faults and can reach each other, until {@link #endMajorityCheck}. */
    public void beginMajorityCheck(List<Host> members) {
        majority = List.copyOf(members);
        majoritySince = now.getAsLong();
        lastFailedCallNanos = majoritySince;
    }

    /** This member starts, has ended, or is about to end: a majority with it needs time to recover again. */
    public void recordDisturbance(Host host) {
        if (majority.contains(host)) majoritySince = now.getAsLong();
    }

    /**
     * The process of this member has exited. A member outside the majority may lead, for example until its disk is full: the majority
     * then needs time for an election.
     */
    public void onProcessExit(Host host) {
        if (host.memberId() != leader) return;
        leader = 0;
        majoritySince = now.getAsLong();
    }

    /** Ends the majority; returns the time until all calls to it were answered, 0 if none failed. */
    public long endMajorityCheck() {
        long neededNanos = Math.max(0, lastFailedCallNanos - majorityFaultFreeSinceNanos());
        majority = List.of();
        return neededNanos;
    }

    /** Another member leads than before. */
    public void onLeaderElected(long member) {
        leader = member;
        long at = now.getAsLong();
        if (hasRecovered(at))
            onViolation.accept("LEADER_STAYS another leads, nothing was done since " + faultFreeSinceNanos());
        if (hasMajorityRecovered(at))
            onViolation.accept("LEADER_STAYS another leads, nothing changed since " + majorityFaultFreeSinceNanos());
    }

    /** A call has ended. */
    void onCallCompleted(Host host, long callNanos, CallResult result) {
        if (Recorder.isKnown(result) || !host.isInService()) return;
        var call = host.name() + " asked at " + callNanos + ": " + result;
        if (hasRecovered(callNanos))
            onViolation.accept("ANSWERS_IN_CALM " + call + ", nothing was done since " + faultFreeSinceNanos());
        if (!majority.contains(host)) return;
        lastFailedCallNanos = Math.max(lastFailedCallNanos, callNanos);
        if (hasMajorityRecovered(callNanos))
            onViolation.accept("LIVENESS_OF_MAJORITY " + call + ", left alone since " + majorityFaultFreeSinceNanos());
    }

    private boolean hasRecovered(long atNanos) {
        return atNanos >= faultFreeSinceNanos() + RECOVERY_TIMEOUT.toNanos();
    }

    private boolean hasMajorityRecovered(long atNanos) {
        return !majority.isEmpty() && atNanos >= majorityFaultFreeSinceNanos() + MAJORITY_RECOVERY_TIMEOUT.toNanos();
    }

    private long faultFreeSinceNanos() {
        return Math.max(stableSince.getAsLong(), slowUntil(hosts));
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
