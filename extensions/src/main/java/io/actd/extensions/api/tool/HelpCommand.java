package io.actd.extensions.api.tool;

import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code help COMMAND}: the same as {@code COMMAND --help}. */
@Command(name = "help", customSynopsis = "[COMMAND...]", description = "Shows the help of a command.")
public final class HelpCommand extends LocalCommand {
    @Parameters(arity = "0..*", hidden = true)
    List<String> path = List.of();

    @Override
    protected void run() {
        var line = root().commandLine();
        for (var name : path) {
            var next = line.getSubcommands().get(name);
            if (next == null) {
                throw CommandException.error("unknown command \"" + name + "\""
                        + CommandRunner.suggestions(name, line.getSubcommands().keySet()));
            }
            line = next;
        }
        line.usage(line.getOut());
    }
}
