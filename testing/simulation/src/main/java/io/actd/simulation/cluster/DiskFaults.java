package io.actd.simulation.cluster;

import io.actd.persistence.testkit.SimulatedDisk;
import io.actd.persistence.testkit.SimulatedDisk.Operation;
import java.io.IOException;
import java.nio.file.Path;
import java.util.SplittableRandom;

/** The active faults of one host's disk: slow syncs and failing operations. */
final class DiskFaults implements SimulatedDisk.Fault {
    /** Called for each operation that fails. */
    @FunctionalInterface
    interface FailureListener {
        void onFailure(Operation operation, Path path);
    }

    static final String ERROR = "Input/output error";

    private static final long MEAN_SYNC_NANOS = 400_000;

    private final SplittableRandom random;
    private final FailureListener listener;
    private long slowNanos;
    private long slowUntilNanos;
    private int failuresPerMille;
    private long slowSyncs;
    private long failures;

    DiskFaults(SplittableRandom random, FailureListener listener) {
        this.random = random;
        this.listener = listener;
    }

    /** Makes each sync take up to {@code nanos} longer; a negative value undoes this. */
    void slowBy(long nanos) {
        slowNanos += nanos;
    }

    /** Makes {@code perMille} more of every thousand operations fail; a negative value undoes this. */
    void fail(int perMille) {
        failuresPerMille += perMille;
    }

    /** Returns the duration of a sync that starts now. */
    long syncNanos(long nowNanos) {
        long usual = MEAN_SYNC_NANOS / 2 + random.nextLong(MEAN_SYNC_NANOS);
        if (slowNanos == 0) return usual;
        slowSyncs++;
        long slow = usual + slowNanos / 2 + random.nextLong(slowNanos);
        slowUntilNanos = Math.max(slowUntilNanos, nowNanos + slow);
        return slow;
    }

    /** The end of the last slow sync, which may be in the future. */
    long slowUntilNanos() {
        return slowUntilNanos;
    }

    /** The number of slow syncs so far. */
    long slowSyncs() {
        return slowSyncs;
    }

    /** The number of failed operations so far. */
    long failures() {
        return failures;
    }

    @Override
    public void before(Operation operation, Path path) throws IOException {
        if (failuresPerMille == 0 || random.nextInt(1000) >= failuresPerMille) return;
        failures++;
        listener.onFailure(operation, path);
        throw new IOException(ERROR);
    }
}
