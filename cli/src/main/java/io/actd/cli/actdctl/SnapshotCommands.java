package io.actd.cli.actdctl;

import com.google.common.hash.Hashing;
import io.actd.cli.common.CommandException;
import io.actd.cli.common.CommandGroup;
import io.actd.cli.common.CommandRunner;
import io.actd.cli.common.ProgressBar;
import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.RpcException;
import io.actd.persistence.environment.Platform;
import io.actd.persistence.environment.SystemDisk;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.SnapshotRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.Set;
import picocli.CommandLine.Command;

@Command(
        name = "snapshot",
        description = "Saves snapshots. Use \"actdutl snapshot\" to inspect and restore them.",
        subcommands = SnapshotCommands.Save.class)
final class SnapshotCommands extends CommandGroup {
    @Command(
            name = "save",
            customSynopsis = "FILE",
            description = "Saves a snapshot of one endpoint to a file.",
            footer = {"", "Example:", "  actdctl --endpoints 10.0.0.1:2379 snapshot save backup.db"})
    static final class Save extends ClientCommand {
        private static final int NOT_SAVED = 5;
        private static final Duration NO_TIMEOUT = Duration.ofNanos(Long.MAX_VALUE);

        @Override
        void run() {
            requireArgs(1, 1, "snapshot save expects one argument <filename>");
            if (flags().urls().size() != 1) {
                throw new CommandException(
                        NOT_SAVED,
                        "snapshot must be requested to one selected node, not multiple " + flags().endpoints());
            }
            var file = Path.of(args.getFirst()).toAbsolutePath();
            var part = file.resolveSibling(file.getFileName() + ".part");
            try {
                var version = save(client(), part, flags().timeoutOr(NO_TIMEOUT).toNanos());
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

        /**
         * Saves and verifies a snapshot, and returns its storage version.
         *
         * @param nanos the timeout for each chunk
         */
        static String save(RpcClient client, Path part, long nanos) throws IOException {
            Files.deleteIfExists(part);
            var options = Set.of(StandardOpenOption.WRITE, StandardOpenOption.CREATE_NEW);
            try (var out = FileChannel.open(part, options, Platform.ownerOnlyFile());
                    var stream = client.stream(MaintenanceGrpc.getSnapshotMethod())) {
                stream.send(SnapshotRequest.getDefaultInstance(), true);
                var sha256 = Hashing.sha256().newHasher();
                byte[] last = {};
                var version = "";
                ProgressBar progress = null;
                for (var next = stream.next(nanos); next != null; next = stream.next(nanos)) {
                    var bytes = next.getBlob().toByteArray();
                    if (progress == null) progress = new ProgressBar("saving", next.getRemainingBytes() + bytes.length);
                    sha256.putBytes(last);
                    for (var rest = ByteBuffer.wrap(bytes); rest.hasRemaining(); ) out.write(rest);
                    last = bytes;
                    version = next.getVersion();
                    progress.add(bytes.length);
                }
                if (progress != null) progress.close();
                // The last chunk is the checksum of all earlier ones.
                if (!Arrays.equals(last, sha256.hash().asBytes())) {
                    throw new IOException(
                            "sha256 checksum not found [bytes: " + out.size() + "]: the snapshot is incomplete");
                }
                out.force(true);
                return version;
            }
        }
    }
}
