package io.actd.cli.actdutl;

import java.io.IOException;
import java.nio.file.Path;

/** Verifies snapshots by reading them completely. */
public final class SnapshotVerifier {
    private SnapshotVerifier() {}

    /**
     * Verifies the checksum and every page, and returns the snapshot's revision.
     *
     * @throws IOException or {@link io.actd.cli.common.CommandException} if the snapshot is corrupt
     */
    public static long revision(Path snapshot) throws IOException {
        StoreFile.verifyChecksum(snapshot);
        try (var store = StoreFile.open(snapshot)) {
            return store.read("checking", (bucket, key, value) -> {});
        }
    }
}
