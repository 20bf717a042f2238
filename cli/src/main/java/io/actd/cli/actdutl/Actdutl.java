package io.actd.cli.actdutl;

import io.actd.extensions.api.tool.CommandGroup;
import io.actd.extensions.api.tool.CommandRunner;
import io.actd.extensions.api.tool.CompletionCommand;
import io.actd.extensions.api.tool.HelpCommand;
import io.actd.extensions.api.tool.ManCommand;
import io.actd.extensions.api.tool.VersionCommand;
import io.actd.extensions.backup.tool.OfflineBackupCommands;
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

    /** Runs one command and exits with etcdutl's exit status (spec ctl.md §1.2). */
    public static void main(String[] args) {
        System.exit(CommandRunner.run(new CommandLine(new Actdutl()), args));
    }
}
