package io.actd.extensions.api.tool;

import java.util.List;
import picocli.AutoComplete;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;

/** {@code completion SHELL}: prints the script with which the shell completes commands and flags. */
@Command(
        name = "completion",
        description = "Prints the completion script of a shell: bash, zsh or fish.",
        footer = {
            "",
            "Examples:",
            "  source <(${ROOT-COMMAND-NAME} completion bash)          # or zsh",
            "  ${ROOT-COMMAND-NAME} completion fish | source"
        })
public final class CompletionCommand extends LocalCommand {
    @Parameters(paramLabel = "SHELL", arity = "0..*", description = "bash, zsh or fish")
    List<String> shells = List.of();

    @Override
    protected void run() {
        var root = root();
        if (shells.size() != 1) throw CommandException.badArguments("completion needs one argument: bash, zsh or fish");
        var script =
                switch (shells.getFirst()) {
                    // The script for bash also works in zsh: its first lines load zsh's bash completion.
                    case "bash", "zsh" -> AutoComplete.bash(root.name(), root.commandLine());
                    case "fish" -> fish(root);
                    default ->
                        throw CommandException.error(
                                "unsupported shell type \"" + shells.getFirst() + "\": use bash, zsh or fish");
                };
        print(script);
    }

    private static String fish(CommandSpec root) {
        var script = new StringBuilder("complete -c " + root.name() + " -f\n");
        fish(script, root, root, "__fish_use_subcommand");
        return script.toString();
    }

    @SuppressWarnings("ReferenceEquality")
    private static void fish(StringBuilder script, CommandSpec root, CommandSpec command, String condition) {
        var begin = "complete -c " + root.name() + " -n '" + condition + "'";
        for (var option : command.options()) {
            if (option.hidden()) continue;
            script.append(begin);
            for (var name : option.names()) {
                script.append(name.startsWith("--") ? " -l " : " -s ").append(name.replaceFirst("^--?", ""));
            }
            if (option.arity().max() > 0) script.append(" -r");
            script.append(" -d ").append(quoted(option.description())).append('\n');
        }
        command.subcommands().forEach((name, line) -> {
            var sub = line.getCommandSpec();
            if (sub.usageMessage().hidden()) return;
            script.append(begin).append(" -a ").append(name).append(" -d ");
            script.append(quoted(sub.usageMessage().description())).append('\n');
        });
        command.subcommands().forEach((name, line) -> {
            var within = (command == root ? "" : condition + "; and ") + "__fish_seen_subcommand_from " + name;
            fish(script, root, line.getCommandSpec(), within);
        });
    }

    private static String quoted(String[] description) {
        var text = description.length == 0 ? "" : description[0];
        return "'" + text.replace("\\", "\\\\").replace("'", "\\'") + "'";
    }
}
