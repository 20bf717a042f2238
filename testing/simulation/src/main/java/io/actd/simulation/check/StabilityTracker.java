package io.actd.simulation.check;

import java.util.function.LongSupplier;

/** Tells since when the cluster has been undisturbed, in virtual time: no fault, no start of a member, no new leader. */
public final class StabilityTracker {
    private final LongSupplier now;
    private int activeFaults;
    private long since;
    private long faultFreeSince;

    public StabilityTracker(LongSupplier now) {
        this.now = now;
    }

    /** An event occurred from which the cluster may need time to recover. */
    public void recordDisturbance() {
        since = now.getAsLong();
        faultFreeSince = since;
    }

    /** Another member leads. This ends the calm, but does not count as a fault. */
    public void onLeaderElected() {
        since = now.getAsLong();
    }

    /** A fault begins; it lasts until {@link #onFaultEnded}. */
    public void onFaultStarted() {
        activeFaults++;
    }

    public void onFaultEnded() {
        activeFaults--;
        recordDisturbance();
    }

    /** The time since which the cluster has been calm; the present time if it is not. */
    public long stableSinceNanos() {
        return activeFaults > 0 ? now.getAsLong() : since;
    }

    /** The time since which there was no fault and no start; changes of leader do not count. */
    public long faultFreeSinceNanos() {
        return activeFaults > 0 ? now.getAsLong() : faultFreeSince;
    }
}
