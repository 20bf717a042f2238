package io.actd.extensions.api.tool;

import io.actd.extensions.api.SavedText;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/**
 * The {@code ETCDCTL_…} variables, which stand for the global flags (spec ctl.md §1.1). An empty one counts as unset.
 * They are not picocli's default values, because it would expand <code>${…}</code> in those.
 *
 * @param root the command that declares the global flags
 */
public record FlagVariables(CommandSpec root, Map<String, String> environment) {
    /** Returns the value of a variable, or "" if it is not set. */
    public String value(String name) {
        return SavedText.clean(environment.getOrDefault(name, ""));
    }

    /** Returns the variables of the global flags as arguments. */
    public List<String> arguments() {
        var arguments = new ArrayList<String>();
        for (var flag : root.options()) {
            if (flag.usageHelp() || flag.versionHelp()) continue;
            var value = value(name(flag));
            if (!value.isEmpty()) arguments.add(flag.longestName() + "=" + value);
        }
        return arguments;
    }

    /** Adds the name of the variable to an error that quotes a flag which a variable sets. */
    public String explain(String error) {
        for (var flag : root.options()) {
            var quoted = Pattern.compile("[\"']" + flag.longestName() + "[\"']");
            if (!value(name(flag)).isEmpty() && quoted.matcher(error).find()) {
                return error + "\nThe variable " + name(flag) + " sets this flag.";
            }
        }
        return error;
    }

    /**
     * Checks a command line to which the {@link #arguments} were added.
     *
     * @throws CommandException if it has a flag that a variable sets too
     */
    void requireNoConflict(ParseResult parsed) {
        var given =
                parsed.matchedOptions().stream().map(OptionSpec::longestName).toList();
        for (var argument : arguments()) {
            var flag = argument.substring(0, argument.indexOf('='));
            if (given.indexOf(flag) == given.lastIndexOf(flag)) continue;
            throw CommandException.error(
                    "conflicting environment variable is shadowed by corresponding command-line flag"
                            + " (either unset environment variable or disable flag): " + name(root.findOption(flag)));
        }
    }

    private static String name(OptionSpec flag) {
        return "ETCDCTL_" + flag.longestName().substring(2).replace('-', '_').toUpperCase(Locale.ROOT);
    }
}
