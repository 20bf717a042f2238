package io.actd.cli.actdctl;

import io.actd.extensions.api.tool.ClientCommand;
import java.util.Objects;
import picocli.CommandLine.Command;

@Command(name = "options", description = "Lists the global flags.")
final class OptionsCommand extends ClientCommand {
    @Override
    protected void run() {
        println("The following options can be passed to any command:\n");
        for (var flag : Objects.requireNonNull(spec).root().options()) {
            var text = String.join("", flag.description());
            if (!text.isEmpty() && !flag.versionHelp()) {
                println("  %-28s%s".formatted(String.join(", ", flag.names()), text));
            }
        }
    }
}
