package io.actd.cli.common;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code help COMMAND}: the same as {@code COMMAND --help}. */
@Command(name = "help", description = "Shows the help of a command.")
public final class HelpCommand implements Runnable {
    @Spec
    @Nullable
    CommandSpec spec;

    @Parameters(paramLabel = "COMMAND", arity = "0..*")
    List<String> path = List.of();

    @Override
    public void run() {
        var line = Objects.requireNonNull(spec).root().commandLine();
        for (var name : path) {
            var next = line.getSubcommands().get(name);
            if (next == null)
                throw CommandException.error("unknown command \"" + name + "\""
                        + Suggestions.text(name, line.getSubcommands().keySet()));
            line = next;
        }
        line.usage(line.getOut());
    }
}
