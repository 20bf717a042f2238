package io.actd.cli.actdutl;

import io.actd.cli.common.CommandException;
import io.actd.cli.common.CommandGroup;
import io.actd.cli.common.CommandRunner;
import io.actd.cli.common.CompletionCommand;
import io.actd.cli.common.HelpCommand;
import io.actd.cli.common.ManCommand;
import io.actd.cli.common.VersionCommand;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/**
 * The {@code actdutl} entry point: the counterpart of {@code etcdutl} for data directories and snapshots (spec ctl.md
 * §8).
 */
@Command(
        name = "actdutl",
        description = "Offline tool for the data directories and snapshots of actd and etcd.",
        versionProvider = VersionCommand.class,
        subcommands = {
            OfflineSnapshotCommands.class,
            ImportCommand.class,
            ExportCommand.class,
            OfflineBackupCommands.class,
            OfflineDefragCommand.class,
            SalvageCommand.class,
            VersionCommand.class,
            CompletionCommand.class,
            HelpCommand.class,
            ManCommand.class
        })
public final class Actdutl extends CommandGroup {
    @Option(
            names = {"-w", "--write-out"},
            paramLabel = "FORMAT",
            defaultValue = "simple",
            scope = ScopeType.INHERIT,
            description = "output format: fields, json, simple or table (default ${DEFAULT-VALUE})")
    String writeOut = "simple";

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            scope = ScopeType.INHERIT,
            description = "shows this help")
    boolean help;

    @Option(names = "--version", versionHelp = true, description = "prints the version")
    boolean version;

    static String selectFormat(String format, String simple, String json, String fields, String table) {
        return switch (format) {
            case "simple" -> simple + "\n";
            case "json" -> json + "\n";
            case "fields" -> fields;
            case "table" -> table;
            case "protobuf" ->
                throw new CommandException(CommandException.BAD_VALUE, "protobuf not supported as output format");
            default -> throw new CommandException(CommandException.BAD_VALUE, "unsupported output format");
        };
    }

    /** Runs one command and exits with etcdutl's exit status (spec ctl.md §1.2). */
    public static void main(String[] args) {
        System.exit(CommandRunner.run(new CommandLine(new Actdutl()), args));
    }
}
