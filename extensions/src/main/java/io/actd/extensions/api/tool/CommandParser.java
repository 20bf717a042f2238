package io.actd.extensions.api.tool;

import io.actd.extensions.api.BadValueException;
import io.actd.extensions.api.FlagSyntax;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.TypeConversionException;

/** Makes picocli read a command line as etcd's tools do (spec ctl.md §1.1). */
public final class CommandParser {
    private CommandParser() {}

    /** Applies the settings to a command, and to the subcommands that it has so far. Returns that command. */
    public static CommandLine configure(CommandLine line) {
        return line.setExpandAtFiles(false)
                .setOverwrittenOptionsAllowed(true)
                .setAllowOptionsAsOptionParameters(true)
                .setAllowSubcommandsAsOptionParameters(true)
                .setAbbreviatedSubcommandsAllowed(true)
                .registerConverter(boolean.class, CommandParser::bool)
                .registerConverter(Boolean.class, CommandParser::bool)
                .registerConverter(long.class, CommandParser::integer)
                .registerConverter(Long.class, CommandParser::integer);
    }

    private static boolean bool(String text) {
        try {
            return FlagSyntax.parseBool(text);
        } catch (BadValueException e) {
            throw new TypeConversionException("'" + text + "' is not true, false, 1 or 0");
        }
    }

    /** Unlike Go, it reads a number with leading zeros as decimal, because sequential keys pad their revisions so. */
    private static long integer(String text) throws BadValueException {
        return FlagSyntax.parseInteger(text.replaceFirst("^0+(?=\\d)", "")).longValueExact();
    }

    /**
     * Returns the index of the first word that is neither a flag nor a flag's value. A flag that the command does not
     * know is taken to have a value. The result is empty if there is no such word before {@code --}.
     */
    public static Optional<Integer> firstWord(CommandLine command, List<String> args) {
        for (int i = 0; i < args.size() && !args.get(i).equals("--"); i++) {
            var arg = args.get(i);
            if (!arg.startsWith("-")) return Optional.of(i);
            var flag = command.getCommandSpec().optionsMap().get(arg);
            boolean isAlone = arg.startsWith("--") ? !arg.contains("=") : arg.length() == 2;
            if (isAlone && (flag == null || flag.arity().min() > 0)) i++;
        }
        return Optional.empty();
    }

    /**
     * Moves the words that name the command to the front. etcd's tools accept a command's flags before its name, and
     * picocli has no setting for that.
     */
    static List<String> commandFirst(CommandLine root, List<String> args) {
        var names = new ArrayList<String>();
        var rest = new ArrayList<>(args);
        for (var command = root; command != null && !command.getSubcommands().isEmpty(); ) {
            var word = firstWord(command, rest);
            if (word.isEmpty()) break;
            names.add(rest.remove((int) word.get()));
            var subcommands = command.getSubcommands();
            var named = matching(names.getLast(), List.copyOf(subcommands.keySet()));
            command = named.size() == 1 ? subcommands.get(named.getFirst()) : null;
        }
        names.addAll(rest);
        return names;
    }

    /** Returns the command with this name, or else all whose names begin with it. */
    public static List<String> matching(String word, List<String> commands) {
        return commands.contains(word)
                ? List.of(word)
                : commands.stream().filter(name -> name.startsWith(word)).toList();
    }
}
