package io.actd.cli.actdctl;

import io.actd.cli.actdutl.OfflineBackupCommands;
import io.actd.cli.backup.BackupDirectory;
import io.actd.cli.backup.RetentionPolicy;
import io.actd.cli.common.CommandException;
import io.actd.cli.common.CommandGroup;
import io.actd.cli.common.CommandRunner;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "backup",
        description = "Continuous backup and point-in-time restore.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            BackupCommands.Run.class,
            OfflineBackupCommands.Restore.class,
            OfflineBackupCommands.Verify.class,
            OfflineBackupCommands.ListCommand.class
        })
final class BackupCommands extends CommandGroup {
    @Command(
            name = "run",
            description = {
                "Saves a snapshot, then records every change until interrupted: run DIR.",
                "",
                "Resumes where it stopped when restarted. Requires the user root if authentication is enabled."
            },
            footer = {
                "",
                "Example:",
                "  actdctl --endpoints m1:2379,m2:2379,m3:2379 backup run /backup --keep 24h,7d,4w",
                "",
                "--keep 24h,7d,4w retains all changes of the last 24 hours, 7 daily snapshots and 4 weekly snapshots."
            })
    static final class Run extends ClientCommand {
        private static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);

        @Option(names = "--keep", paramLabel = "RULES", description = "retention policy, e.g. 24h,7d,4w (default: all)")
        String retention = "";

        @Option(
                names = "--snapshot-every",
                paramLabel = "DURATION",
                description = "interval between snapshots; 0 takes only the first (default ${DEFAULT-VALUE})")
        String snapshotEvery = "24h";

        @Option(
                names = "--metrics-address",
                paramLabel = "HOST:PORT",
                description = "serves /metrics for Prometheus on this address")
        String metricsAddress = "";

        @Override
        int run() {
            requireArgs(1, 1, "backup run needs one argument: the directory");
            var recorder = new BackupRecorder(
                    flags().settings(),
                    new BackupDirectory(Path.of(args.getFirst())),
                    GoText.duration("snapshot-every", snapshotEvery),
                    retention.isEmpty() ? null : RetentionPolicy.parse(retention),
                    ClientCommand::printError);
            var metrics = metricsAddress.isEmpty() ? null : recorder.metrics().serve(metricsAddress);
            var running = Thread.currentThread();
            Runtime.getRuntime().addShutdownHook(new Thread(() -> {
                recorder.stop();
                try {
                    running.join(STOP_TIMEOUT);
                } catch (InterruptedException e) {
                    // all changes that were synced are safe
                }
            }));
            try {
                recorder.run();
                return 0;
            } catch (IOException e) {
                throw CommandException.error(CommandRunner.reason(e));
            } finally {
                if (metrics != null) metrics.stop(0);
            }
        }
    }
}
