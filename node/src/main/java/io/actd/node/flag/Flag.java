package io.actd.node.flag;

/**
 * One line of {@code flags.table}.
 *
 * @param name without dashes
 * @param defaultValue as it would be written on the command line
 */
public record Flag(String name, FlagType type, String defaultValue, Support support, String help) {
    /** Whether actd implements a flag, accepts it without effect, or rejects any value but the default. */
    public enum Support {
        WORKS,
        IGNORED,
        REJECTED
    }
}
