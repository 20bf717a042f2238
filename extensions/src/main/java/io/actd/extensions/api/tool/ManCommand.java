package io.actd.extensions.api.tool;

import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;

/** {@code man}: all commands and flags of the tool as a page for {@code man(1)}. */
@Command(name = "man", hidden = true, description = "Prints the manual page.")
public final class ManCommand extends LocalCommand {
    @Override
    protected void run() {
        var root = root();
        var page = new StringBuilder();
        var usage = root.usageMessage().description();
        page.append(".TH ").append(root.name().toUpperCase(Locale.ROOT)).append(" 1\n.SH NAME\n");
        page.append(text(root.name() + " - " + usage[0])).append(".SH SYNOPSIS\n.B ");
        page.append(text(root.name() + " COMMAND [FLAGS] [ARGUMENTS]"));
        if (usage.length > 1) {
            paragraphs(page.append(".SH DESCRIPTION\n"), List.of(usage).subList(1, usage.length));
        }
        options(page.append(".SH FLAGS OF ALL COMMANDS\n"), root);
        page.append(".SH COMMANDS\n");
        commands(page, root, "");
        print(page);
    }

    private static void commands(StringBuilder page, CommandSpec parent, String path) {
        parent.subcommands().forEach((name, line) -> {
            var command = line.getCommandSpec();
            if (command.usageMessage().hidden()) return;
            page.append(".SS ").append(text(path + name));
            for (var usage : Synopsis.lines(command)) {
                page.append(".B ").append(text(usage)).append(".PP\n");
            }
            paragraphs(page, List.of(command.usageMessage().description()));
            options(page, command);
            var footer = command.usageMessage().footer();
            if (footer.length > 0) {
                page.append(".PP\n.nf\n");
                for (var each : footer) page.append(text(each));
                page.append(".fi\n");
            }
            commands(page, command, path + name + " ");
        });
    }

    private static void options(StringBuilder page, CommandSpec command) {
        for (var parameter : command.positionalParameters()) {
            if (!parameter.hidden()) describe(page, parameter.paramLabel(), parameter.description());
        }
        for (var option : command.options()) {
            boolean known = option.inherited() || option.description().length == 0 || option.description()[0].isEmpty();
            var value = option.arity().max() == 0 ? "" : " " + option.paramLabel();
            if (!known) describe(page, String.join(", ", option.names()) + value, option.description());
        }
    }

    private static void describe(StringBuilder page, String name, String[] description) {
        page.append(".TP\n.B ").append(text(name));
        for (var each : description) page.append(text(each));
    }

    private static void paragraphs(StringBuilder page, List<String> paragraphs) {
        for (var each : paragraphs) page.append(each.isEmpty() ? ".PP\n" : text(each));
    }

    /** A line of plain text: escapes all characters that have a meaning in {@code man} pages. */
    private static String text(String line) {
        var escaped = line.replace("\\", "\\e").replace("-", "\\-");
        return (escaped.startsWith(".") || escaped.startsWith("'") ? "\\&" : "") + escaped + "\n";
    }
}
