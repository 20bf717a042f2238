package io.actd.cli.actdctl;

import io.actd.cli.actdutl.OfflineBackupCommands;
import io.actd.cli.backup.BackupDirectory;
import io.actd.cli.backup.RetentionPolicy;
import io.actd.cli.common.CommandException;
import io.actd.cli.common.CommandRunner;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "backup",
        description = "Saves every change as it comes, and restores any moment.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            BackupCommands.Run.class,
            OfflineBackupCommands.Restore.class,
            OfflineBackupCommands.Verify.class,
            OfflineBackupCommands.Show.class
        })
final class BackupCommands extends CommandGroup {
    @Command(
            name = "run",
            description = {
                "Saves a snapshot and then every change as it comes, until it is interrupted: run DIR.",
                "",
                "Started again, it goes on where it was. With auth it needs the user root."
            },
            footer = {
                "",
                "Example:",
                "  actdctl --endpoints m1:2379,m2:2379,m3:2379 backup run /backup --keep 24h,7d,4w",
                "",
                "--keep 24h,7d,4w keeps every change of 24 hours, the last snapshot of each of 7 days, and of each of 4 weeks."
            })
    static final class Run extends ClientCommand {
        private static final Duration TO_FINISH = Duration.ofSeconds(10);

        @Option(names = "--keep", paramLabel = "RULES", description = "what to keep, e.g. 24h,7d,4w (default: all)")
        String keep = "";

        @Option(
                names = "--snapshot-every",
                paramLabel = "DURATION",
                description = "0: never again after the first (default ${DEFAULT-VALUE})")
        String snapshotEvery = "24h";

        @Override
        int run() {
            requireWords(1, 1, "backup run needs one argument: the directory");
            var recorder = new BackupRecorder(
                    flags().settings(),
                    new BackupDirectory(Path.of(words.getFirst())),
                    GoText.duration("snapshot-every", snapshotEvery),
                    keep.isEmpty() ? null : RetentionPolicy.parse(keep),
                    ClientCommand::complain);
            var running = Thread.currentThread();
            Runtime.getRuntime().addShutdownHook(new Thread(() -> {
                recorder.stop();
                try {
                    running.join(TO_FINISH);
                } catch (InterruptedException e) {
                    // all changes that were forced to disk are safe
                }
            }));
            try {
                recorder.run();
                return 0;
            } catch (IOException e) {
                throw CommandException.error(CommandRunner.reason(e));
            }
        }
    }
}
