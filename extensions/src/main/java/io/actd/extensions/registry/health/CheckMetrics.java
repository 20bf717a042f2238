package io.actd.extensions.registry.health;

/** Records what the health checks of this member do. Thread-safe; no method may block. */
public interface CheckMetrics {
    /** Adds to the number of running checks that are passing, or critical. */
    void addChecks(boolean passing, int delta);

    /** Sets the number of definitions that are not run because of a limit. */
    void setSkipped(int definitions);

    /** Counts a finished probe. */
    void onProbe(boolean passed);

    /** Counts a change of state that could not be stored. */
    void onWriteFailed();
}
