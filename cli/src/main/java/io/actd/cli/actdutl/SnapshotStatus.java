package io.actd.cli.actdutl;

import com.google.common.hash.Hashing;
import io.actd.extensions.api.restore.StoreFile;
import io.actd.extensions.api.tool.LocalCommand;
import io.actd.extensions.api.tool.ProgressBar;
import io.actd.extensions.api.tool.Table;
import io.actd.persistence.mvcc.revision.RevisionKeys;
import io.actd.persistence.mvcc.revision.RevisionRecords;
import io.actd.protocol.ByteSizes;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import org.agrona.collections.LongHashSet;

/** The output of {@code snapshot status} (spec FM-74). */
public record SnapshotStatus(long hash, long revision, int keys, long sizeBytes, String version) {
    public static SnapshotStatus of(Path path) throws IOException {
        try (var store = StoreFile.open(path);
                var progress = new ProgressBar("reading", store.file().sizeBytes())) {
            var crc = new CRC32C();
            // Keys are counted by their 64-bit hashes. A collision is unlikely even among a billion keys.
            var keys = new LongHashSet();
            var revision = new long[1];
            var version = new String[] {""};
            // The hash also covers buckets that are empty or unknown to actd.
            for (var name : store.file().buckets()) {
                crc.update(name.getBytes(StandardCharsets.UTF_8));
                boolean revisions = name.equals("key");
                boolean meta = name.equals("meta");
                store.readBucket(name, (key, value) -> {
                    crc.update(key);
                    crc.update(value);
                    progress.add(key.length + value.length);
                    if (revisions) {
                        revision[0] = RevisionKeys.main(key);
                        long hash = Hashing.farmHashFingerprint64()
                                .hashBytes(RevisionRecords.userKey(value))
                                .asLong();
                        if (RevisionKeys.isTombstone(key)) keys.remove(hash);
                        else keys.add(hash);
                    } else if (meta && new String(key, StandardCharsets.UTF_8).equals("storageVersion")) {
                        version[0] = new String(value, StandardCharsets.UTF_8);
                    }
                });
            }
            return new SnapshotStatus(
                    crc.getValue(), revision[0], keys.size(), store.file().sizeBytes(), version[0]);
        }
    }

    String text(String format) {
        var hex = Long.toHexString(hash);
        var size = ByteSizes.text(sizeBytes);
        return LocalCommand.selectFormat(
                format,
                String.join(", ", hex, "" + revision, "" + keys, size, version),
                "{\"hash\":" + hash + ",\"revision\":" + revision + ",\"totalKey\":" + keys + ",\"totalSize\":"
                        + sizeBytes + (version.isEmpty() ? "" : ",\"version\":\"" + version + "\"") + "}",
                "\"Hash\" : " + hash + "\n\"Revision\" : " + revision + "\n\"Keys\" : " + keys + "\n\"Size\" : "
                        + sizeBytes + "\n\"Version\" : " + version + "\n",
                new Table("hash", "revision", "total keys", "total size", "version")
                        .row(hex, "" + revision, "" + keys, size, version)
                        .toString());
    }
}
