package io.actd.testkit.check;

/** Finds outages: periods in which no operation completed. */
public final class UnavailabilityDetector {
    private UnavailabilityDetector() {}

    /**
     * Returns the length of the longest outage between two times, in nanoseconds.
     *
     * @param doneNanos the completion times of all operations, ascending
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
