package io.actd.extensions.api.tool;

import com.google.common.io.Closer;
import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.Snapshots;
import java.io.IOException;
import java.nio.file.Path;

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
            return Snapshots.save(client, part, nanos, bytes -> {
                var bar = new ProgressBar("saving", bytes);
                bars.register(bar::close);
                return bar::add;
            });
        }
    }
}
