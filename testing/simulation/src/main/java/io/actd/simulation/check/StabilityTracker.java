package io.actd.simulation.check;

import java.util.function.LongSupplier;

/** Tells since when the cluster has been undisturbed, in virtual time: no fault, no start of a member, no new leader. */
public final class StabilityTracker {
    private final LongSupplier now;
    private int wrong;
    private long since;
    private long untouchedSince;

    public StabilityTracker(LongSupplier now) {
        this.now = now;
    }

    /** An event occurred from which the cluster may need time to recover. */
    public void disturbed() {
        since = now.getAsLong();
        untouchedSince = since;
    }

    /** Another member leads. This ends the calm, but does not count as a fault. */
    public void ledAnew() {
        since = now.getAsLong();
    }

    /** A fault begins; it lasts until {@link #rights}. */
    public void wrongs() {
        wrong++;
    }

    public void rights() {
        wrong--;
        disturbed();
    }

    /** The time since which the cluster has been calm; the present time if it is not. */
    public long sinceNanos() {
        return wrong > 0 ? now.getAsLong() : since;
    }

    /** The time since which there was no fault and no start; changes of leader do not count. */
    public long untouchedSinceNanos() {
        return wrong > 0 ? now.getAsLong() : untouchedSince;
    }
}
