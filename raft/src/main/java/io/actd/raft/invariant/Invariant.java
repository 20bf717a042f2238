package io.actd.raft.invariant;

import java.util.Arrays;
import java.util.function.Consumer;

/**
 * Checks named conditions that must always hold. The checks also run in production, because a stopped member is better
 * than one that returns wrong results.
 *
 * <p>Every name is listed in {@code docs/design/invariants.md}; a test compares that list with the code.
 */
public final class Invariant {
    private static volatile Consumer<ViolationError> violationHandler = violation -> {};

    private Invariant() {}

    /**
     * Sets a handler that runs before a {@link ViolationError} is thrown. The server exits from it, so that no stream,
     * future or thread can swallow the error. Without a handler the error only reaches the caller.
     */
    public static void setViolationHandler(Consumer<ViolationError> handler) {
        violationHandler = handler;
    }

    private static ViolationError violation(String message) {
        var violation = new ViolationError(message);
        violationHandler.accept(violation);
        return violation;
    }

    /** Thrown when an invariant does not hold. No code recovers from it; the process exits. */
    public static final class ViolationError extends Error {
        private static final long serialVersionUID = 1L;

        ViolationError(String message) {
            super(message);
        }
    }

    /**
     * Checks {@code condition}.
     *
     * @param name the name under which the condition is listed, in kebab case
     * @param values values that explain the failure
     * @throws ViolationError if the condition does not hold
     */
    public static void check(boolean condition, String name, Object... values) {
        if (!condition) throw violation("invariant " + name + " broken: " + Arrays.toString(values));
    }

    /** Like {@link #check(boolean, String, Object...)} for two numbers, without boxing while the condition holds. */
    public static void check(boolean condition, String name, long a, long b) {
        if (!condition) throw violation("invariant " + name + " broken: [" + a + ", " + b + "]");
    }
}
