package io.actd.cli.common;

import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code help COMMAND}: the same as {@code COMMAND --help}. */
@Command(name = "help", description = "Shows the help of a command.")
public final class HelpCommand extends LocalCommand {
    @Parameters(paramLabel = "COMMAND", arity = "0..*")
    List<String> path = List.of();

    @Override
    protected void run() {
        var line = root().commandLine();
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
