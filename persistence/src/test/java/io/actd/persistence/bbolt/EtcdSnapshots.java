package io.actd.persistence.bbolt;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.zip.CRC32C;
import java.util.zip.GZIPInputStream;

/** Snapshots of etcd 3.7.1, with the hash and size that {@code etcdutl snapshot status} reports. */
enum EtcdSnapshots {
    /** A handful of keys: buckets that are inline. */
    SMALL(105739744, 20480),
    /** Thousands of keys, a value of 20 000 bytes, users, a compaction: branches and overflow. */
    LARGE(1666353135, 622592);

    final long hash;
    final long sizeBytes;

    EtcdSnapshots(long hash, long sizeBytes) {
        this.hash = hash;
        this.sizeBytes = sizeBytes;
    }

    Path copyTo(Path directory) throws IOException {
        var name = "etcd-3.7.1-" + name().toLowerCase(java.util.Locale.ROOT) + ".db";
        var copy = directory.resolve(name);
        try (var packed = Objects.requireNonNull(EtcdSnapshots.class.getResourceAsStream(name + ".gz"))) {
            Files.write(copy, new GZIPInputStream(packed).readAllBytes());
        }
        return copy;
    }

    /** Hashes the names and records of all buckets (spec FM-74). */
    static long hash(BoltFile file) throws IOException {
        var crc = new CRC32C();
        for (var bucket : file.buckets()) {
            crc.update(bucket.getBytes(StandardCharsets.UTF_8));
            file.read(bucket, (key, value) -> {
                crc.update(key);
                crc.update(value);
            });
        }
        return crc.getValue();
    }
}
