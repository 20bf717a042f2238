package io.actd.extensions.registry.health;

/**
 * Turns the results of a check into its state: it takes a number of consecutive results to change it. Not thread-safe.
 */
final class StateTracker {
    private final int successThreshold;
    private final int failureThreshold;
    private CheckState state;

    /** The number of consecutive results that contradict the state. */
    private int contradictions;

    StateTracker(CheckState state, int successThreshold, int failureThreshold) {
        this.state = state;
        this.successThreshold = successThreshold;
        this.failureThreshold = failureThreshold;
    }

    CheckState state() {
        return state;
    }

    /**
     * Counts the result of a probe, and changes the state once enough results in a row contradict it. The first result
     * of a new check and a rejection count at once.
     */
    void record(Probe.Result result, long nowMillis) {
        boolean contradicts = result.passed() != state.passing();
        contradictions = contradicts ? contradictions + 1 : 0;
        int threshold = state.passing() ? failureThreshold : successThreshold;
        boolean rejectsPassing = state.passing() && result.verdict() == Probe.Verdict.REJECTED;
        if (contradictions < threshold && !state.isInitial() && !rejectsPassing) return;
        state = new CheckState(result.passed(), result.output(), contradicts ? nowMillis : state.sinceMillis());
        contradictions = 0;
    }
}
