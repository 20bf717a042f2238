package io.actd.grpc.client;

import com.google.common.hash.Hashing;
import io.actd.persistence.environment.Platform;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.SnapshotRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;

/** Downloads snapshots of etcd or actd. */
public final class Snapshots {
    private Snapshots() {}

    /**
     * Saves and verifies a snapshot in a file that only its owner can read, and returns its storage version.
     *
     * @param timeoutNanos for each chunk
     * @param progress gets the size of the snapshot in bytes, and returns the receiver of the size of each chunk
     * @throws RpcException if the call fails
     */
    public static String save(RpcClient client, Path file, long timeoutNanos, LongFunction<LongConsumer> progress)
            throws IOException {
        Files.deleteIfExists(file);
        var options = Set.of(StandardOpenOption.WRITE, StandardOpenOption.CREATE_NEW);
        try (var out = FileChannel.open(file, options, Platform.ownerOnlyFile());
                var stream = client.stream(MaintenanceGrpc.getSnapshotMethod())) {
            stream.send(SnapshotRequest.getDefaultInstance(), true);
            var sha256 = Hashing.sha256().newHasher();
            byte[] last = {};
            var version = "";
            LongConsumer onChunk = null;
            for (var next = stream.next(timeoutNanos); next != null; next = stream.next(timeoutNanos)) {
                var bytes = next.getBlob().toByteArray();
                if (onChunk == null) onChunk = progress.apply(next.getRemainingBytes() + bytes.length);
                sha256.putBytes(last);
                for (var rest = ByteBuffer.wrap(bytes); rest.hasRemaining(); ) out.write(rest);
                last = bytes;
                version = next.getVersion();
                onChunk.accept(bytes.length);
            }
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
