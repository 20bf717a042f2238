package io.actd.node.flag;

import io.actd.extensions.api.BadValueException;
import io.actd.extensions.api.ConfigException;
import java.util.List;
import java.util.stream.IntStream;

/** Parses a command line with the syntax of Go's flag package (spec OP-1). */
public final class CommandLine {
    static final String REDACTED = "[redacted]";

    private CommandLine() {}

    /**
     * Parses all arguments.
     *
     * @throws UsageException for an unknown flag, or a missing or malformed value
     * @throws ConfigException for a positional argument, or a flag given under both its deprecated and its current name
     */
    public static FlagValues parse(FlagTable table, List<String> args) throws UsageException, ConfigException {
        var settings = new FlagValues(table);
        var i = 0;
        while (i < args.size()) {
            var arg = args.get(i++);
            if (arg.equals("--")) break;
            if (!arg.startsWith("-") || arg.equals("-")) {
                throw new ConfigException("\"" + arg + "\" is not a valid flag");
            }
            var body = arg.substring(arg.startsWith("--") ? 2 : 1);
            var equals = body.indexOf('=');
            var name = equals < 0 ? body : body.substring(0, equals);
            if (name.isEmpty() || name.startsWith("-")) throw new UsageException("bad flag syntax: " + arg);
            var named = table.find(name).orElseThrow(() -> undefined(table, name));
            String value;
            if (equals >= 0) value = body.substring(equals + 1);
            else if (named.type().isBool()) value = "true";
            else if (i < args.size()) value = args.get(i++);
            else throw new UsageException("flag needs an argument: -" + name);
            set(settings, named, value);
        }
        if (i < args.size()) throw new ConfigException("\"" + args.get(i) + "\" is not a valid flag");
        requireOneNamePerFlag(settings);
        return settings;
    }

    private static void requireOneNamePerFlag(FlagValues settings) throws ConfigException {
        for (var used : settings.usedNames) {
            if (settings.isOverridden(used)) {
                throw new ConfigException("cannot set --" + used.name() + " and --" + used.flag()
                        + " at the same time, please use --" + used.flag() + " only");
            }
        }
    }

    /** Returns the arguments for the log, in which the value of a password flag is hidden. */
    public static List<String> redact(List<String> args) {
        return IntStream.range(0, args.size())
                .mapToObj(i -> i > 0 && args.get(i - 1).matches("-[a-z-]+-password")
                        ? REDACTED
                        : args.get(i).replaceFirst("(?s)^(-[a-z-]+-password=).*", "$1" + REDACTED))
                .toList();
    }

    private static UsageException undefined(FlagTable table, String name) {
        var similar = table.similarNames(name);
        return new UsageException("flag provided but not defined: -" + name
                + (similar.isEmpty() ? "" : "\nDid you mean --" + String.join(" or --", similar) + "?"));
    }

    private static void set(FlagValues settings, FlagTable.Name named, String value) throws UsageException {
        try {
            settings.set(named, value);
        } catch (BadValueException e) {
            throw new UsageException(
                    named.type().isBool()
                            ? "invalid boolean value \"" + value + "\" for -" + named.name() + ": " + e.getMessage()
                            : "invalid value \"" + value + "\" for flag -" + named.name() + ": " + e.getMessage());
        }
    }
}
