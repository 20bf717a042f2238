package io.actd.extensions.backup.tool;

import io.actd.extensions.api.restore.NewMemberOptions;
import io.actd.extensions.api.tool.CommandGroup;
import io.actd.extensions.api.tool.DecryptOptions;
import io.actd.extensions.api.tool.LocalCommand;
import io.actd.extensions.api.tool.PointInTime;
import io.actd.extensions.api.tool.Table;
import io.actd.extensions.backup.files.Backup;
import io.actd.extensions.backup.files.BackupSeries;
import io.actd.extensions.backup.files.RestorePoint;
import io.actd.protocol.ByteSizes;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Commands on the backup that {@code actdctl backup run} writes. Both actdctl and actdutl offer them. */
@Command(
        name = "backup",
        description = "Lists, verifies and restores the backups of \"actdctl backup run\".",
        subcommands = {
            OfflineBackupCommands.Restore.class,
            OfflineBackupCommands.Verify.class,
            OfflineBackupCommands.ListCommand.class
        })
public final class OfflineBackupCommands extends CommandGroup {
    abstract static class BackupCommand extends LocalCommand {
        @Parameters(paramLabel = "LOCATION", description = "the backup: a directory, or s3://BUCKET/PREFIX")
        @Nullable
        String location;

        @Mixin
        DecryptOptions decryption = new DecryptOptions();

        abstract void run(Backup backup) throws IOException;

        @Override
        protected final void run() throws IOException {
            try (var backup = Backup.open(Objects.requireNonNull(location), decryption.keys(), this::printError)) {
                run(backup);
            }
        }
    }

    /** {@code backup restore}: creates a data directory from a snapshot and the changes after it. */
    @Command(
            name = "restore",
            description = {
                "Creates an actd data directory from a backup, at a point in time.",
                "",
                "The member starts a new cluster, as with \"actdutl snapshot restore\"."
            },
            footer = {
                "",
                "Examples:",
                "  actdutl backup restore /backup --data-dir m1.etcd               # the latest saved revision",
                "  actdutl backup restore /backup --data-dir m1.etcd --at 10:42",
                "  actdutl backup restore s3://backups/prod --data-dir m1.etcd"
            })
    public static final class Restore extends BackupCommand {
        @Option(names = "--at", paramLabel = "POINT", description = PointInTime.FORMS)
        @Nullable
        String at;

        @Option(
                names = "--series",
                paramLabel = "NAME",
                description = "the series of the backup to use, if several have the revision")
        @Nullable
        String series;

        @Mixin
        NewMemberOptions member = new NewMemberOptions();

        @Override
        void run(Backup backup) throws IOException {
            var target = RestorePoint.of(backup, PointInTime.parseIfSet("--at", at), series);
            printError(member.restore(
                    backup.toString(),
                    target.series().fetch(target.snapshot()),
                    true,
                    LogReplayer.upTo(target, this::printWarning),
                    this::printWarning));
        }
    }

    /** {@code backup verify}: exits with status 1 if a file is corrupt or missing, or a hash differs. */
    @Command(
            name = "verify",
            description = {
                "Replays a whole backup, and compares its hashes with those that the server reported.",
                "",
                "The backup may keep running. The command restores one snapshot at a time into $TMPDIR."
            })
    public static final class Verify extends BackupCommand {
        @Override
        void run(Backup backup) throws IOException {
            print(new BackupVerifier(this::printError).check(backup) + "\n");
        }
    }

    /** {@code backup list}: prints the restorable ranges, oldest first. */
    @Command(name = "list", description = "Lists the points in time that can be restored.")
    public static final class ListCommand extends BackupCommand {
        /**
         * A restorable range: every revision from the first to the last, or a single snapshot.
         *
         * @param bytes the total size of its files
         */
        private record Span(
                Instant from, Instant to, long firstRevision, long lastRevision, long bytes, String series) {
            List<String> cells() {
                boolean one = from.equals(to);
                return List.of(
                        PointInTime.text(from),
                        PointInTime.text(to),
                        Long.toString(firstRevision),
                        Long.toString(lastRevision),
                        ByteSizes.text(bytes),
                        one ? "snapshot" : "every change",
                        series);
            }

            String json() {
                return "{\"from\":\"" + from + "\",\"to\":\"" + to + "\",\"firstRevision\":" + firstRevision
                        + ",\"lastRevision\":" + lastRevision + ",\"bytes\":" + bytes + ",\"series\":\"" + series
                        + "\"}";
            }
        }

        @Override
        void run(Backup backup) throws IOException {
            var spans = new ArrayList<Span>();
            var all = backup.series();
            // The list needs no key. If one is passed, a wrong one must not seem to work.
            if (decryption.isSet() && !all.isEmpty()) requireKey(all.getLast());
            for (var series : all) add(series, spans);
            for (var loss : backup.losses()) printWarning(loss.text());
            if (spans.isEmpty()) {
                printError("No backup found in " + backup + ". \"actdctl backup run\" creates one.");
                if (format().equals("simple") || format().equals("table")) return;
            }
            var table = new Table("from", "to", "first revision", "last revision", "size", "what", "series")
                    .rows(spans, Span::cells);
            print(selectFormat(
                    format(),
                    table.toPlainString().stripTrailing(),
                    spans.stream().map(Span::json).collect(Collectors.joining(",", "[", "]")),
                    spans.stream().map(Span::json).collect(Collectors.joining("\n", "", "\n")),
                    table.toString()));
        }

        private static void requireKey(BackupSeries series) throws IOException {
            try (var last = series.readLast()) {
                if (last == null && !series.snapshots().isEmpty()) {
                    series.fetch(series.snapshots().getLast());
                }
            }
        }

        private static void add(BackupSeries series, List<Span> spans) throws IOException {
            for (var snapshot : series.snapshots()) {
                long revision = snapshot.revision();
                if (series.hasChangesSince(snapshot)) {
                    spans.add(following(series, snapshot.time(), revision));
                    return;
                }
                long bytes = series.backup().bytes(snapshot.path());
                spans.add(new Span(snapshot.time(), snapshot.time(), revision, revision, bytes, series.name()));
            }
        }

        private static Span following(BackupSeries series, Instant from, long revision) throws IOException {
            long bytes = 0;
            for (var file : series.changes()) bytes += series.backup().bytes(file.path());
            for (var snapshot : series.snapshots()) {
                if (snapshot.revision() >= revision) bytes += series.backup().bytes(snapshot.path());
            }
            var extent = series.extent();
            var to = Instant.ofEpochMilli(Math.max(from.toEpochMilli() + 1, extent.millis()));
            return new Span(from, to, revision, Math.max(revision, extent.revision()), bytes, series.name());
        }
    }
}
