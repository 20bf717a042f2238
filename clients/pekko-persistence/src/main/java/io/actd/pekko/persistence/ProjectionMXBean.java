package io.actd.pekko.persistence;

/**
 * The metrics of a worker of a projection, under the name {@code io.actd:type=Projection,system="…",name="…",key="…"}.
 */
public interface ProjectionMXBean {
    /**
     * The age of the envelope that the worker is at, in milliseconds; 0 if it is idle. It depends on the clock of the
     * writer. It also grows while the worker fails or the store does not respond.
     */
    long getLagMillis();

    /** Whether the worker processes envelopes. */
    ProjectionStatus.State getState();

    /** The number of envelopes that the recovery strategy has skipped since the worker's actor was created. */
    long getSkippedEnvelopes();
}
