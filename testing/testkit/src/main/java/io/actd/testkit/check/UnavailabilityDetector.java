package io.actd.testkit.check;

/** Finds times without any completed operation. */
public final class UnavailabilityDetector {
    private UnavailabilityDetector() {}

    /**
     * The longest such time between two bounds.
     *
     * @param doneNanos the times of all completed operations, ascending
     */
    public static long longest(long[] doneNanos, long fromNanos, long toNanos) {
        long longest = 0;
        long last = fromNanos;
        for (long done : doneNanos) {
            if (done > fromNanos && done <= toNanos) {
                longest = Math.max(longest, done - last);
                last = done;
            }
        }
        return Math.max(longest, toNanos - last);
    }
}
