package io.actd.extensions.api.tool;

import io.actd.protocol.Suggestions;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

/** Runs a command with the exit status and error texts of etcd's tools, which scripts expect. */
public final class CommandRunner {
    /** What to do instead of the commands that only etcd's tools have. */
    private static final Map<String, String> ALTERNATIVES = Map.of(
            "actdctl check", "Use \"etcdctl check\", which works with actd.",
            "actdctl downgrade", "Use \"etcdctl downgrade\", which works with actd.",
            "actdctl make-mirror", "Use \"etcdctl make-mirror\", which works with actd.",
            "actdutl hashkv", "Use \"etcdutl hashkv\" on a copy of the snapshot.",
            "actdutl migrate", "The files of actd need no migration. To move to etcd, use \"actdutl export\".");

    private CommandRunner() {}

    /** Runs a command whose output {@code line} may redirect, and returns its exit status. */
    public static int run(CommandLine line, String... args) {
        return run(line, line.getSubcommands().keySet(), UnaryOperator.identity(), args);
    }

    /**
     * Runs a command that has registered only some of its subcommands, and returns its exit status.
     *
     * @param subcommands the names of all of them, for suggestions
     * @param explain completes the text of an error
     */
    public static int run(
            CommandLine line, Collection<String> subcommands, UnaryOperator<String> explain, String... args) {
        line.setUsageHelpWidth(110);
        line.setUsageHelpAutoWidth(Boolean.getBoolean("actd.screen"));
        line.setHelpFactory(Synopsis::new);
        CommandParser.configure(line);
        var strategy = line.getExecutionStrategy();
        line.setExecutionStrategy(parsed -> strategy.execute(requireAllMatched(parsed)));
        line.setParameterExceptionHandler((failure, given) -> onUsageError(failure, subcommands, explain));
        line.setExecutionExceptionHandler((failure, failed, parsed) -> onFailure(failure, failed.getErr(), explain));
        try {
            return line.execute(CommandParser.commandFirst(line, List.of(args)).toArray(String[]::new));
        } catch (OutOfMemoryError e) {
            long mib = Runtime.getRuntime().maxMemory() >> 20;
            var advice = "out of memory with a heap of " + mib + " MiB: set a larger one, such as ACTD_JAVA_OPTS=-Xmx"
                    + 2 * mib + "m";
            return onFailure(CommandException.error(advice), line.getErr(), explain);
        }
    }

    /**
     * Rejects what picocli overlooks after {@code -h}. Otherwise {@code put KEY -hello} would succeed, and write
     * nothing.
     */
    private static ParseResult requireAllMatched(ParseResult parsed) {
        for (var command : parsed.asCommandLineList()) {
            var unmatched = command.getUnmatchedArguments();
            if (!unmatched.isEmpty()) throw new UnmatchedArgumentException(command, unmatched);
        }
        return parsed;
    }

    private static int onUsageError(
            ParameterException failure, Collection<String> rootCommands, UnaryOperator<String> explain) {
        var command = failure.getCommandLine();
        var err = command.getErr();
        var name = command.getCommandSpec().qualifiedName();
        var commands = command.getParent() == null
                ? rootCommands
                : command.getSubcommands().keySet();
        err.println(explain.apply("Error: " + text(failure, name, commands)));
        err.println("Run '" + name + " --help' for usage.");
        err.flush();
        return CommandException.ERROR;
    }

    private static @Nullable String text(ParameterException failure, String name, Collection<String> subcommands) {
        if (failure instanceof UnmatchedArgumentException unmatched
                && !unmatched.getUnmatched().isEmpty()) {
            var first = unmatched.getUnmatched().getFirst();
            if (!first.startsWith("-")) {
                var alternative = ALTERNATIVES.get(name + " " + first);
                return "unknown command \"" + first + "\" for \"" + name + "\""
                        + (alternative == null ? suggestions(first, subcommands) : "\n" + alternative);
            }
            var flag = first.replaceFirst("=.*", "");
            var flags = failure.getCommandLine().getCommandSpec().optionsMap().keySet().stream()
                    .filter(known -> known.startsWith("--"));
            return "unknown flag: " + flag + suggestions(flag, flags.toList());
        }
        if (failure instanceof MissingParameterException missing
                && !missing.getMissing().isEmpty()
                && missing.getMissing().getFirst() instanceof OptionSpec flag) {
            return "flag needs an argument: " + name(flag);
        }
        if (failure.getArgSpec() instanceof OptionSpec flag
                && failure.getValue() != null
                && (flag.type() == long.class || flag.type() == int.class)) {
            return "invalid argument \"" + failure.getValue() + "\" for \"" + name(flag)
                    + "\" flag: strconv.ParseInt: parsing \"" + failure.getValue() + "\": invalid syntax";
        }
        return failure.getMessage();
    }

    /** The first long name, which the help uses. */
    private static String name(OptionSpec flag) {
        return Arrays.stream(flag.names())
                .filter(name -> name.startsWith("--"))
                .findFirst()
                .orElse(flag.longestName());
    }

    private static int onFailure(Exception failure, PrintWriter err, UnaryOperator<String> explain) {
        err.println(explain.apply("Error: " + reason(failure)));
        err.flush();
        return failure instanceof CommandException known ? known.exitCode() : CommandException.ERROR;
    }

    /** Describes a failure for the user of the command. */
    public static String reason(Throwable failure) {
        return switch (failure) {
            case UncheckedIOException wrapped when wrapped.getCause() != null -> withCause(wrapped, wrapped.getCause());
            case NoSuchFileException missing -> missing.getFile() + ": no such file or directory";
            case AccessDeniedException denied -> denied.getFile() + ": permission denied";
            case FileAlreadyExistsException there -> there.getFile() + ": exists";
            case FileSystemException known when known.getReason() != null -> known.getFile() + ": " + known.getReason();
            case IOException known when known.getMessage() != null -> known.getMessage();
            case CommandException known when known.getMessage() != null -> known.getMessage();
            case IllegalStateException known when known.getMessage() != null -> known.getMessage();
            default -> failure.toString();
        };
    }

    private static String withCause(UncheckedIOException wrapped, IOException cause) {
        var text = wrapped.getMessage();
        var reason = reason(cause);
        return text == null || text.equals(cause.toString()) || text.contains(reason) ? reason : text + ": " + reason;
    }

    /** Returns a paragraph in etcdctl's format to append to the error; empty if no name is similar. */
    static String suggestions(String typed, Collection<String> names) {
        var similar = Suggestions.similar(typed, names);
        return similar.isEmpty()
                ? ""
                : similar.stream().collect(Collectors.joining("\n\t", "\n\nDid you mean this?\n\t", "\n"));
    }
}
