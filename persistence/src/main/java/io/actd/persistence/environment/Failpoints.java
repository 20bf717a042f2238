package io.actd.persistence.environment;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Named points in the code at which a test can crash, fail or delay a member ({@code docs/design/failpoints.md}). There
 * is one instance per member. A hit costs one volatile read while nothing is armed.
 */
public final class Failpoints {
    /** What an armed failpoint does, such as halting the process, throwing or sleeping. */
    @FunctionalInterface
    public interface Action {
        void hit(String name);
    }

    /**
     * Arms failpoints at process start. Loaded by {@link java.util.ServiceLoader}; only this module's test jar has an
     * implementation.
     */
    public interface Schedule {
        void arm(Failpoints failpoints);
    }

    private final Map<String, Action> armed = new ConcurrentHashMap<>();
    private volatile boolean anyArmed;

    /** Returns whether any failpoint is armed. */
    public boolean isArmed() {
        return anyArmed;
    }

    /** Runs the action armed under {@code name}, if any. */
    public void hit(String name) {
        if (anyArmed) {
            var action = armed.get(name);
            if (action != null) action.hit(name);
        }
    }

    /** Sets the action of a failpoint, replacing any earlier one. */
    public void arm(String name, Action action) {
        armed.put(name, action);
        anyArmed = true;
    }

    /** Removes the action of a failpoint, if it has one. */
    public void disarm(String name) {
        armed.remove(name);
        anyArmed = !armed.isEmpty();
    }
}
