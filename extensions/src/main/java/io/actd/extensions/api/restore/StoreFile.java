package io.actd.extensions.api.restore;

import com.google.common.collect.Iterables;
import com.google.common.hash.Hashing;
import com.google.common.io.MoreFiles;
import com.google.common.primitives.UnsignedBytes;
import io.actd.extensions.Extensions;
import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.PrivateKeys;
import io.actd.extensions.api.tool.ProgressBar;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.bbolt.BoltFile;
import io.actd.persistence.mvcc.revision.RevisionKeys;
import io.actd.persistence.mvcc.revision.RevisionRecords;
import io.actd.statemachine.ConsistentIndex;
import io.actd.statemachine.StateExtension.NamedBucket;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.function.LongConsumer;

/** A store in etcd's format: a snapshot, or the {@code db} of a member. */
public record StoreFile(Path path, BoltFile file) implements Closeable {
    /** The buckets of etcd and of all extensions. */
    public static final List<NamedBucket> BUCKETS = NamedBucket.all(Extensions.state());

    private static final int SHA256_BYTES = 32;
    private static final int SECTOR_BYTES = 512;
    private static final int READ_BYTES = 256 << 10;

    /**
     * The formats in which backup jobs pack a snapshot, by a pattern for their first bytes. A store begins with zeros.
     */
    private static final Map<String, String> PACKED = Map.of(
            "1f8b", "compressed with gzip",
            "28b52ffd", "compressed with zstd",
            "fd377a585a", "compressed with xz",
            "425a68", "compressed with bzip2",
            "04224d18", "compressed with lz4",
            "504b0304", "a zip archive",
            "377abcaf", "a 7z archive",
            "(?!00).{514}7573746172", "a tar archive");

    public static StoreFile open(Path path) throws IOException {
        requireFile(path);
        var store = new StoreFile(path, BoltFile.open(path));
        if (!Iterables.contains(store.file.buckets(), "meta")) {
            store.close();
            throw CommandException.error(path + " is a bbolt file, but not an etcd store: it has no bucket \"meta\"");
        }
        return store;
    }

    /** Returns the compact revision; -1 if the store was never compacted. */
    public long compactedRevision() throws IOException {
        var latest = new LongAccumulator(Math::max, -1);
        readBucket("meta", (key, value) -> latest.accumulate(RevisionRecords.compactedRevision(key, value)));
        return latest.get();
    }

    private static void requireFile(Path path) throws IOException {
        if (Files.isDirectory(path)) {
            throw CommandException.error(
                    path + " is a directory: specify a snapshot, or the file member/snap/db of etcd");
        }
        if (PrivateKeys.isEncrypted(path)) throw PrivateKeys.required(path.toString());
        var start = HexFormat.of()
                .formatHex(MoreFiles.asByteSource(path).slice(0, 512).read());
        for (var format : PACKED.entrySet()) {
            if (!start.matches(format.getKey() + ".*")) continue;
            throw CommandException.error(path + " is " + format.getValue() + ": unpack it first");
        }
    }

    /** Compares the SHA-256 of a snapshot with its trailing checksum, and shows the progress. */
    public static void verifyChecksum(Path path) throws IOException {
        try (var progress = new ProgressBar("verifying the checksum", Files.size(path))) {
            verifyChecksum(path, true, progress::add);
        }
    }

    /**
     * Returns the SHA-256 of a snapshot, after comparing it with the trailing checksum (spec FM-80).
     *
     * @param check false to accept a file with a wrong checksum or none
     */
    public static byte[] verifyChecksum(Path path, boolean check, LongConsumer onBytesRead) throws IOException {
        requireFile(path);
        long size = Files.size(path);
        boolean hasChecksum = size % SECTOR_BYTES == SHA256_BYTES;
        if (!hasChecksum && check) {
            throw CommandException.error("snapshot missing hash but --skip-hash-check=false: " + path
                    + " is truncated, or was copied from a data directory");
        }
        long end = hasChecksum ? size - SHA256_BYTES : size;
        var file = MoreFiles.asByteSource(path);
        var hasher = Hashing.sha256().newHasher();
        try (var in = file.slice(0, end).openStream()) {
            var buffer = new byte[READ_BYTES];
            for (int read = in.read(buffer); read > 0; read = in.read(buffer)) {
                hasher.putBytes(buffer, 0, read);
                onBytesRead.accept(read);
            }
        }
        var sha256 = hasher.hash().asBytes();
        var expected = file.slice(end, SHA256_BYTES).read();
        if (check && !Arrays.equals(expected, sha256)) {
            throw CommandException.error("expected sha256 [" + UnsignedBytes.join(" ", expected) + "], got ["
                    + UnsignedBytes.join(" ", sha256) + "]: " + path + " is truncated or corrupt");
        }
        return sha256;
    }

    /** Reads the records of one bucket, in order. bbolt has no checksums, so it checks those that the tools decode. */
    public void readBucket(String bucket, BoltFile.RecordConsumer records) throws IOException {
        file.read(bucket, (key, value) -> {
            boolean valid =
                    switch (bucket) {
                        case "key" -> RevisionRecords.isValid(key, value);
                        case "meta" ->
                            ConsistentIndex.isIndex(Bucket.META, key)
                                    ? value.length == Long.BYTES
                                    : RevisionRecords.isValidMeta(key, value);
                        default -> true;
                    };
            if (!valid) {
                throw CommandException.error(path + " is corrupt: bucket \"" + bucket + "\" has a malformed record");
            }
            records.accept(key, value);
        });
    }

    /** Reads the records of all known buckets in order, and returns the store's revision. */
    public long read(String progressLabel, RevisionRecords.BucketWriter records) throws IOException {
        var revision = new LongAccumulator(Math::max, Math.max(1, compactedRevision()));
        try (var progress = new ProgressBar(progressLabel, file.sizeBytes())) {
            for (var named : BUCKETS) {
                var bucket = named.bucket();
                readBucket(named.name(), (key, value) -> {
                    if (bucket == Bucket.KEY) revision.accumulate(RevisionKeys.main(key));
                    records.put(bucket, key, value);
                    progress.add(key.length + value.length);
                });
            }
        }
        return revision.get();
    }

    @Override
    public void close() throws IOException {
        file.close();
    }

    /**
     * Verifies the checksum and every page, and returns the snapshot's revision.
     *
     * @throws IOException or {@link CommandException} if the snapshot is corrupt
     */
    public static long verify(Path snapshot) throws IOException {
        verifyChecksum(snapshot);
        try (var store = open(snapshot)) {
            return store.read("checking", (bucket, key, value) -> {});
        }
    }
}
