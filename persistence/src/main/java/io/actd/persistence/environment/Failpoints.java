package io.actd.persistence.environment;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Named places in the code at which a test can stop, fail or delay a member. One instance a member; free while none is armed.
 *
 * <p>{@code docs/design/failpoints.md} lists the names.
 */
public final class Failpoints {
    /** The action of an armed place, such as halting the process, throwing or waiting. */
    @FunctionalInterface
    public interface Action {
        void hit(String name);
    }

    /** Arms places when a process starts; found by {@link java.util.ServiceLoader}. Only the test jar of this module has one. */
    public interface Schedule {
        void arm(Failpoints failpoints);
    }

    private final Map<String, Action> armed = new ConcurrentHashMap<>();
    private volatile boolean anyArmed;

    /** Whether any place is armed. */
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

    public void arm(String name, Action action) {
        armed.put(name, action);
        anyArmed = true;
    }

    public void disarm(String name) {
        armed.remove(name);
        anyArmed = !armed.isEmpty();
    }
}
