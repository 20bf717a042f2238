package io.actd.extensions.api;

/**
 * Thrown for an invalid configuration. Logged as {@code failed to verify flags}; exit status 1 (spec operations.md §1,
 * §4).
 */
public final class ConfigException extends Exception {
    /** Creates an exception whose message is shown to the operator as it is. */
    public ConfigException(String message) {
        super(message);
    }
}
