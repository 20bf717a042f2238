package io.actd.extensions.api.tool;

import com.google.common.io.Closer;
import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.Snapshots;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;

/** Downloads a snapshot, and shows the progress. */
public final class SnapshotSaver {
    private SnapshotSaver() {}

    /**
     * Saves and verifies a snapshot, and returns its storage version.
     *
     * @param nanos the timeout for each chunk
     */
    public static String save(RpcClient client, Path part, long nanos) throws IOException {
        try (var bars = Closer.create()) {
            return Snapshots.save(client, part, nanos, progress(bars));
        }
    }

    /**
     * Like {@link #save}, but encrypts the snapshot before it reaches the disk.
     *
     * @param copy also receives the plain snapshot, and stays open
     */
    public static String saveEncrypted(RpcClient client, Path part, long nanos, PublicKeys keys, OutputStream copy)
            throws IOException {
        try (var bars = Closer.create();
                var file = new EncryptedFile(part, keys)) {
            Snapshots.Receiver both = chunk -> {
                file.write(chunk);
                copy.write(chunk);
            };
            var version = Snapshots.download(client, both, nanos, progress(bars));
            file.finish();
            return version;
        }
    }

    private static LongFunction<LongConsumer> progress(Closer bars) {
        return bytes -> {
            var bar = new ProgressBar("saving", bytes);
            bars.register(bar::close);
            return bar::add;
        };
    }
}
