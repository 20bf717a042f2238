package io.actd.cli.actdutl;

import io.actd.extensions.api.restore.NewMemberOptions;
import io.actd.extensions.api.restore.Restorer;
import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.CommandGroup;
import io.actd.extensions.api.tool.DecryptOptions;
import io.actd.extensions.api.tool.LocalCommand;
import io.actd.extensions.api.tool.TempDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "snapshot",
        description = "Inspects and restores snapshots.",
        subcommands = {OfflineSnapshotCommands.Status.class, OfflineSnapshotCommands.Restore.class})
final class OfflineSnapshotCommands extends CommandGroup {
    private static Path onlyFile(String command, List<Path> files) {
        if (files.size() != 1) throw CommandException.badArguments(command + " requires exactly one argument");
        return files.getFirst();
    }

    @Command(
            name = "status",
            description = "Prints the hash, revision, key count, size and storage version of a snapshot.",
            footer = {"", "Example:", "  actdutl snapshot status backup.db -w table"})
    static final class Status extends LocalCommand {
        @Parameters(paramLabel = "FILE", arity = "0..*", description = "a snapshot, or member/snap/db of etcd")
        List<Path> files = List.of();

        @Mixin
        DecryptOptions decryption = new DecryptOptions();

        @Override
        protected void run() throws IOException {
            var file = onlyFile("snapshot status", files);
            try (var directory = new TempDirectory()) {
                print(SnapshotStatus.of(decryption.plainFile(file, directory)).text(format()));
            }
        }
    }

    @Command(
            name = "restore",
            description = {
                "Creates an actd data directory from a snapshot of etcd 3.4 to 3.7 or of actd.",
                "",
                "The member starts a new cluster with the keys, leases, users and"
                        + " alarms of the snapshot. Restore one member,"
                        + " and start the others with empty directories and the same"
                        + " --initial-cluster; or restore each."
            },
            footer = {
                "",
                "Example:",
                "  actdutl snapshot restore backup.db --data-dir m1.etcd --name m1 \\",
                "      --initial-cluster m1=http://10.0.0.1:2380,m2=http://10.0.0.2:2380,m3=http://10.0.0.3:2380 \\",
                "      --initial-advertise-peer-urls http://10.0.0.1:2380"
            })
    static final class Restore extends LocalCommand {
        @Parameters(paramLabel = "FILE", arity = "0..*", description = "the snapshot")
        List<Path> files = List.of();

        @Mixin
        DecryptOptions decryption = new DecryptOptions();

        @Mixin
        NewMemberOptions member = new NewMemberOptions();

        @Option(
                names = "--skip-hash-check",
                description = "accepts a file without a valid checksum, e.g. a copied member/snap/db")
        boolean skipHashCheck;

        @Option(names = "--initial-memory-map-size", hidden = true, description = "for etcd only, has no effect")
        long memoryMapBytes;

        @Override
        protected void run() throws IOException {
            var file = onlyFile("snapshot restore", files);
            try (var directory = new TempDirectory()) {
                var plain = decryption.plainFile(file, directory);
                printError(member.restore(
                        file.toString(), plain, !skipHashCheck, Restorer.ChangeSource.NONE, this::printWarning));
            }
        }
    }
}
