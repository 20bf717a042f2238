package io.actd.grpc.client;

import com.google.common.hash.Hashing;
import io.actd.persistence.environment.Platform;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.SnapshotRequest;
import java.io.IOException;
import java.nio.channels.Channels;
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
        try (var out = FileChannel.open(file, options, Platform.ownerOnlyFile())) {
            var version = download(client, Channels.newOutputStream(out)::write, timeoutNanos, progress);
            out.force(true);
            return version;
        }
    }

    /** Receives the bytes of a snapshot, in order. */
    @FunctionalInterface
    public interface Receiver {
        void accept(byte[] chunk) throws IOException;
    }

    /** Like {@link #save}, but passes the snapshot to a receiver, which must discard it if this method throws. */
    public static String download(
            RpcClient client, Receiver receiver, long timeoutNanos, LongFunction<LongConsumer> progress)
            throws IOException {
        try (var stream = client.stream(MaintenanceGrpc.getSnapshotMethod())) {
            stream.send(SnapshotRequest.getDefaultInstance(), true);
            var sha256 = Hashing.sha256().newHasher();
            byte[] last = {};
            long totalBytes = 0;
            var version = "";
            LongConsumer onChunk = null;
            for (var next = stream.next(timeoutNanos); next != null; next = stream.next(timeoutNanos)) {
                var bytes = next.getBlob().toByteArray();
                if (onChunk == null) onChunk = progress.apply(next.getRemainingBytes() + bytes.length);
                sha256.putBytes(last);
                receiver.accept(bytes);
                totalBytes += bytes.length;
                last = bytes;
                version = next.getVersion();
                onChunk.accept(bytes.length);
            }
            // The last chunk is the checksum of all earlier ones.
            if (!Arrays.equals(last, sha256.hash().asBytes())) {
                throw new IOException(
                        "sha256 checksum not found [bytes: " + totalBytes + "]: the snapshot is incomplete");
            }
            return version;
        }
    }
}
