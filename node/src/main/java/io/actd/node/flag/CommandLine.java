package io.actd.node.flag;

import java.util.List;

/** Parses a command line with the syntax of Go's flag package (spec OP-1). */
public final class CommandLine {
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
            if (!arg.startsWith("-") || arg.equals("-"))
                throw new ConfigException("\"" + arg + "\" is not a valid flag");
            var body = arg.substring(arg.startsWith("--") ? 2 : 1);
            var equals = body.indexOf('=');
            var name = equals < 0 ? body : body.substring(0, equals);
            if (name.isEmpty() || name.startsWith("-")) throw new UsageException("bad flag syntax: " + arg);
            var named =
                    table.find(name).orElseThrow(() -> new UsageException("flag provided but not defined: -" + name));
            String value;
            if (equals >= 0) {
                value = body.substring(equals + 1);
            } else if (isBool(named)) {
                value = "true";
            } else if (i < args.size()) {
                value = args.get(i++);
            } else {
                throw new UsageException("flag needs an argument: -" + name);
            }
            set(settings, named, name, value);
        }
        if (i < args.size()) throw new ConfigException("\"" + args.get(i) + "\" is not a valid flag");
        return settings;
    }

    private static void set(FlagValues settings, FlagTable.Name named, String name, String value)
            throws UsageException, ConfigException {
        try {
            settings.set(named, value);
        } catch (BadValueException e) {
            var reason = String.valueOf(e.getMessage());
            if (reason.startsWith("cannot set")) throw new ConfigException(reason);
            throw new UsageException(
                    isBool(named)
                            ? "invalid boolean value \"" + value + "\" for -" + name + ": " + reason
                            : "invalid value \"" + value + "\" for flag -" + name + ": " + reason);
        }
    }

    private static boolean isBool(FlagTable.Name named) {
        return switch (named) {
            case FlagTable.Name.Current(var flag) -> flag.type().isBool();
            case FlagTable.Name.DeprecatedFlag(var old, var flag) -> flag.type().isBool();
            case FlagTable.Name.DeprecatedGate ignored -> true;
        };
    }
}
