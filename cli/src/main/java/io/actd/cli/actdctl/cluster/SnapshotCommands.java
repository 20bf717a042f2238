package io.actd.cli.actdctl.cluster;

import io.actd.extensions.api.tool.ClientCommand;
import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.CommandGroup;
import io.actd.extensions.api.tool.CommandRunner;
import io.actd.extensions.api.tool.EncryptOptions;
import io.actd.extensions.api.tool.SnapshotSaver;
import io.actd.grpc.client.RpcException;
import io.actd.persistence.environment.SystemDisk;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "snapshot",
        description = "Saves snapshots. Use \"actdutl snapshot\" to inspect and restore them.",
        subcommands = SnapshotCommands.Save.class)
public final class SnapshotCommands extends CommandGroup {
    @Command(
            name = "save",
            customSynopsis = "FILE",
            description = "Saves a snapshot of one endpoint to a file.",
            footer = {"", "Example:", "  actdctl --endpoints 10.0.0.1:2379 snapshot save backup.db"})
    static final class Save extends ClientCommand {
        private static final int NOT_SAVED = 5;
        private static final Duration NO_TIMEOUT = Duration.ofNanos(Long.MAX_VALUE);

        @Mixin
        EncryptOptions encryption = new EncryptOptions();

        @Override
        protected void run() {
            requireArgs(1, 1, "snapshot save expects one argument <filename>");
            if (flags().urls().size() != 1) {
                throw new CommandException(
                        NOT_SAVED,
                        "snapshot must be requested to one selected node, not multiple " + flags().endpoints());
            }
            var file = Path.of(args.getFirst()).toAbsolutePath();
            var part = file.resolveSibling(file.getFileName() + ".part");
            var keys = encryption.keys();
            try {
                long nanos = flags().timeoutOr(NO_TIMEOUT).toNanos();
                var version = keys == null
                        ? SnapshotSaver.save(client(), part, nanos)
                        : SnapshotSaver.saveEncrypted(client(), part, nanos, keys, OutputStream.nullOutputStream());
                Files.move(part, file, StandardCopyOption.ATOMIC_MOVE);
                new SystemDisk().syncDirectory(file.resolveSibling("."));
                println("Snapshot saved at " + args.getFirst());
                if (!version.isEmpty()) println("Server version " + version);

            } catch (IOException e) {
                throw new CommandException(NOT_SAVED, CommandRunner.reason(e));
            } catch (RpcException e) {
                throw new CommandException(NOT_SAVED, e.text());
            } finally {
                part.toFile().delete();
            }
        }
    }
}
