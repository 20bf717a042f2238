package io.actd.node.flag;

import java.util.Locale;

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

    /** The environment variable that sets this flag (spec OP-4). */
    public String variable() {
        return "ETCD_" + name.toUpperCase(Locale.ROOT).replace('-', '_');
    }
}
