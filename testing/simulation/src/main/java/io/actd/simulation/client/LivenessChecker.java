package io.actd.simulation.client;

import io.actd.simulation.cluster.Machine;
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
    static final Duration CALM_WITHIN = Duration.ofSeconds(8);

    /**
     * The time that a majority may need: a leader may have to notice that it is cut off, the others that it is silent, with
     * inexact clocks, and votes may split. The longest observed time is shorter.
     */
    public static final Duration MAJORITY_WITHIN = Duration.ofSeconds(8);

    private final LongSupplier now;
    private final LongSupplier calmSince;
    private final List<Machine> machines;
    private final Consumer<String> violated;
    private List<Machine> majority = List.of();
    private long majoritySince;
    private long lastMissed;
    private long leader;

    /**
     * @param calmSince time since which there was no fault and no start; changes of leader do not count
     * @param violated gets broken promises
     */
    public LivenessChecker(
            LongSupplier now, LongSupplier calmSince, List<Machine> machines, Consumer<String> violated) {
        this.now = now;
        this.calmSince = calmSince;
        this.machines = machines;
        this.violated = violated;
    }

    /** From now on these members have no faults and can reach each other, until {@link #majorityEnds}. */
    public void majority(List<Machine> members) {
        majority = List.copyOf(members);
        majoritySince = now.getAsLong();
        lastMissed = majoritySince;
    }

    /** This member starts, has ended, or is about to end: a majority with it needs time to recover again. */
    public void disturbed(Machine machine) {
        if (majority.contains(machine)) majoritySince = now.getAsLong();
    }

    /**
     * The process of this member has exited. A member outside the majority may lead, for example until its disk is full: the majority
     * then needs time for an election.
     */
    public void crashed(Machine machine) {
        if (machine.memberId() != leader) return;
        leader = 0;
        majoritySince = now.getAsLong();
    }

    /** Ends the majority; returns the time until all calls to it were answered, 0 if none failed. */
    public long majorityEnds() {
        long neededNanos = Math.max(0, lastMissed - aloneSince());
        majority = List.of();
        return neededNanos;
    }

    /** Another member leads than before. */
    public void ledAnew(long member) {
        leader = member;
        long at = now.getAsLong();
        if (isCalm(at)) violated.accept("LEADER_STAYS another leads, nothing was done since " + untouchedSince());
        if (isSettled(at)) violated.accept("LEADER_STAYS another leads, nothing changed since " + aloneSince());
    }

    /** A call has ended. */
    void ended(Machine machine, long begunNanos, CallResult answer) {
        if (Recorder.isKnown(answer) || !machine.isInService()) return;
        var what = machine.name() + " asked at " + begunNanos + ": " + answer;
        if (isCalm(begunNanos))
            violated.accept("ANSWERS_IN_CALM " + what + ", nothing was done since " + untouchedSince());
        if (!majority.contains(machine)) return;
        lastMissed = Math.max(lastMissed, begunNanos);
        if (isSettled(begunNanos))
            violated.accept("LIVENESS_OF_MAJORITY " + what + ", left alone since " + aloneSince());
    }

    private boolean isCalm(long atNanos) {
        return atNanos >= untouchedSince() + CALM_WITHIN.toNanos();
    }

    private boolean isSettled(long atNanos) {
        return !majority.isEmpty() && atNanos >= aloneSince() + MAJORITY_WITHIN.toNanos();
    }

    private long untouchedSince() {
        return Math.max(calmSince.getAsLong(), slowUntil(machines));
    }

    private long aloneSince() {
        return Math.max(majoritySince, slowUntil(majority));
    }

    private static long slowUntil(List<Machine> some) {
        return some.stream()
                .mapToLong(machine -> machine.disk().slowUntilNanos())
                .max()
                .orElse(0);
    }
}
