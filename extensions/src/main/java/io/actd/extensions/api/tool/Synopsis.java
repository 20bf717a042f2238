package io.actd.extensions.api.tool;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Writes usage lines such as {@code actdctl get [FLAGS] KEY [END]}. The help lists the flags below them.
 *
 * <p>The arguments are the labels of the command's positional parameters. A command that parses its arguments itself
 * names them in {@code customSynopsis}, with one element for each form, and without the name of the command.
 */
final class Synopsis extends Help {
    Synopsis(CommandSpec command, ColorScheme colors) {
        super(command, colors);
    }

    @Override
    public String synopsis(int headingLength) {
        return String.join("\n" + " ".repeat(headingLength), lines(commandSpec())) + "\n";
    }

    /** Leaves the examples unwrapped, so that they can be copied from a narrow terminal. */
    @Override
    public String footer(Object... params) {
        return Stream.of(commandSpec().usageMessage().footer())
                .map(line -> line + "\n")
                .collect(Collectors.joining());
    }

    /** Returns one line for each form of the command. */
    static List<String> lines(CommandSpec command) {
        var forms = List.of(command.usageMessage().customSynopsis());
        if (forms.isEmpty()) forms = List.of(command.subcommands().isEmpty() ? parameters(command) : "COMMAND");
        return forms.stream()
                .map(form -> (command.qualifiedName() + " [FLAGS] " + form).strip())
                .toList();
    }

    private static String parameters(CommandSpec command) {
        return command.positionalParameters().stream()
                .filter(parameter -> !parameter.hidden())
                .map(parameter -> parameter.paramLabel())
                .collect(Collectors.joining(" "));
    }
}
