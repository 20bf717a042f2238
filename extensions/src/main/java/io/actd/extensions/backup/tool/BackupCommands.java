package io.actd.extensions.backup.tool;

import io.actd.extensions.api.tool.ClientCommand;
import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.CommandGroup;
import io.actd.extensions.api.tool.CommandRunner;
import io.actd.extensions.api.tool.EncryptOptions;
import io.actd.extensions.api.tool.GoText;
import io.actd.extensions.api.tool.SizeParser;
import io.actd.extensions.backup.files.Backup;
import io.actd.extensions.backup.files.RetentionPolicy;
import io.actd.extensions.backup.files.Spool;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "backup",
        description = "Continuous backup and point-in-time restore.",
        subcommands = {
            BackupCommands.Run.class,
            OfflineBackupCommands.Restore.class,
            OfflineBackupCommands.Verify.class,
            OfflineBackupCommands.ListCommand.class
        })
public final class BackupCommands extends CommandGroup {
    @Command(
            name = "run",
            customSynopsis = "LOCATION",
            description = {
                "Saves a snapshot, then records every change until interrupted.",
                "",
                "LOCATION is a directory, or s3://BUCKET/PREFIX with the AWS"
                        + " SDK's usual credentials, region and endpoint.",
                "Of etcd, which does not serve its log, it saves only snapshots.",
                "Resumes where it stopped when restarted. Requires the user root if authentication is enabled."
            },
            footer = {
                "",
                "Examples:",
                "  actdctl --endpoints m1:2379,m2:2379,m3:2379 backup run /backup --keep 24h,7d,4w",
                "  AWS_REGION=eu-west-1 actdctl backup run s3://backups/prod --keep 24h,7d,4w",
                "",
                "--keep 24h,7d,4w retains all changes of the last 24 hours, 7 daily snapshots and 4 weekly snapshots."
            })
    static final class Run extends ClientCommand {
        private static final Duration STOP_TIMEOUT = Duration.ofSeconds(25);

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
                description = "serves /metrics for Prometheus, and /readyz, on this address")
        String metricsAddress = "";

        @Option(
                names = "--keep-retrying",
                description = "retries even if no member has responded yet, the credentials"
                        + " are rejected, or another cluster responds")
        boolean keepsRetrying;

        @Option(
                names = "--follow-restore",
                description = "continues with a new series if a restore has changed the cluster ID")
        boolean followsRestore;

        @Option(
                names = "--upload-every",
                paramLabel = "DURATION",
                description = "for s3://, the interval between uploads of changes (default ${DEFAULT-VALUE})")
        String uploadEvery = "30s";

        @Option(
                names = "--spool-dir",
                paramLabel = "DIR",
                description = "for s3://, where files await their upload (default ~/.local/state/actd/spool)")
        @Nullable
        Path spoolDir;

        @Option(
                names = "--spool-bytes",
                paramLabel = "SIZE",
                description =
                        "for s3://, recording pauses while this much awaits its upload (default ${DEFAULT-VALUE})")
        String spoolBytes = "1GiB";

        @Mixin
        EncryptOptions encryption = new EncryptOptions();

        private BackupDestination destination(String location) {
            var policy = retention.isEmpty() ? null : RetentionPolicy.parse(retention);
            if (!Backup.isUrl(location)) return new BackupDestination.Local(Path.of(location), policy);
            var interval = GoText.duration("upload-every", uploadEvery);
            if (interval.toSeconds() < 1) throw CommandException.badArguments("--upload-every must be at least 1s");
            long maxBytes = SizeParser.parse(spoolBytes).orElse(0);
            if (maxBytes == 0) throw CommandException.badArguments("--spool-bytes " + spoolBytes + ": use e.g. 1GiB");
            try {
                var spool =
                        new Spool(location, spoolDir == null ? defaultSpoolDir() : spoolDir, ClientCommand::printError);
                return new BackupUploader(spool, interval, maxBytes, policy, ClientCommand::printError);
            } catch (IOException e) {
                throw CommandException.error(CommandRunner.reason(e));
            }
        }

        private static Path defaultSpoolDir() {
            var state = System.getenv().getOrDefault("XDG_STATE_HOME", "");
            return Path.of(
                    state.isEmpty() ? System.getProperty("user.home") + "/.local/state" : state, "actd", "spool");
        }

        @Override
        protected void run() {
            requireArgs(1, 1, "backup run needs one argument: a directory or s3://BUCKET/PREFIX");
            var keys = encryption.keys();
            var recorder = new BackupRecorder(
                    flags().settings(),
                    destination(args.getFirst()),
                    GoText.duration("snapshot-every", snapshotEvery),
                    new BackupRecorder.Options(keepsRetrying, followsRestore, keys),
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
            } catch (IOException e) {
                throw CommandException.error(CommandRunner.reason(e));
            } finally {
                if (metrics != null) metrics.stop(0);
            }
        }
    }
}
