package io.actd.simulation.check;

import java.util.function.LongSupplier;

/** Tracks since when the cluster has been stable, in virtual time: no fault, no member start and no new leader. */
public final class StabilityTracker {
    private final LongSupplier now;
    private int activeFaults;
    private long since;
    private long faultFreeSince;
    private long appliedTerm;

    /** Creates a tracker; {@code now} supplies the virtual time in nanoseconds. */
    public StabilityTracker(LongSupplier now) {
        this.now = now;
    }

    /** Records an event from which the cluster may need time to recover. */
    public void recordDisturbance() {
        since = now.getAsLong();
        faultFreeSince = since;
    }

    /** Records a new leader. This ends the stable period, but does not count as a fault. */
    public void onLeaderElected() {
        since = now.getAsLong();
    }

    /** Records the term of an applied entry. Before its first entry is committed, a leader can renew no lease. */
    public void onApplied(long term) {
        if (term <= appliedTerm) return;
        appliedTerm = term;
        onLeaderElected();
    }

    /** Records the start of a fault that lasts until {@link #onFaultEnded}. */
    public void onFaultStarted() {
        activeFaults++;
    }

    /** Records the end of one fault; the cluster may need time to recover from it. */
    public void onFaultEnded() {
        activeFaults--;
        recordDisturbance();
    }

    /** Returns the time since which the cluster has been stable; the current time while a fault is active. */
    public long stableSinceNanos() {
        return activeFaults > 0 ? now.getAsLong() : since;
    }

    /** Like {@link #stableSinceNanos}, but ignores leader changes. */
    public long faultFreeSinceNanos() {
        return activeFaults > 0 ? now.getAsLong() : faultFreeSince;
    }
}
