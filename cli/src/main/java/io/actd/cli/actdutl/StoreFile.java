package io.actd.cli.actdutl;

import io.actd.cli.common.CommandException;
import io.actd.cli.common.ProgressBar;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.bbolt.BoltFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;

/** A store in etcd's format: a snapshot, or the {@code db} of a member. */
record StoreFile(BoltFile file) implements Closeable {
    private static final int SHA256_BYTES = 32;
    private static final int SECTOR_BYTES = 512;
    private static final int READ_BYTES = 256 << 10;

    /** Receives records in file order. */
    @FunctionalInterface
    interface RecordConsumer {
        void accept(Bucket bucket, byte[] key, byte[] value) throws IOException;
    }

    static StoreFile open(Path path) throws IOException {
        requireFile(path);
        var store = new StoreFile(BoltFile.open(path));
        if (!store.has("meta")) {
            store.close();
            throw CommandException.error(path + " is a bbolt file, but not an etcd store: it has no bucket \"meta\"");
        }
        return store;
    }

    boolean has(String bucket) {
        for (var name : file.buckets()) if (name.equals(bucket)) return true;
        return false;
    }

    private static void requireFile(Path path) {
        if (Files.isDirectory(path)) {
            throw CommandException.error(
                    path + " is a directory: specify a snapshot, or the file member/snap/db of etcd");
        }
    }

    /**
     * Returns the SHA-256 of a snapshot, after comparing it with the trailing checksum (spec FM-80).
     *
     * @param check false to accept a file with a wrong checksum or none
     */
    static byte[] verifyChecksum(Path path, boolean check) throws IOException {
        requireFile(path);
        try (var file = FileChannel.open(path)) {
            boolean hasChecksum = file.size() % SECTOR_BYTES == SHA256_BYTES;
            if (!hasChecksum && check) {
                throw CommandException.error("snapshot missing hash but --skip-hash-check=false: " + path
                        + " is truncated, or was copied from a data directory");
            }
            long end = hasChecksum ? file.size() - SHA256_BYTES : file.size();
            var digest = MessageDigest.getInstance("SHA-256");
            var buffer = ByteBuffer.allocate(READ_BYTES);
            for (long at = 0; at < end; ) {
                buffer.clear().limit((int) Math.min(buffer.capacity(), end - at));
                int some = file.read(buffer, at);
                if (some < 0) throw CommandException.error(path + " became shorter while it was read");
                digest.update(buffer.flip());
                at += some;
            }
            var sha256 = digest.digest();
            if (!check) return sha256;
            var expected = ByteBuffer.allocate(SHA256_BYTES);
            while (expected.hasRemaining() && file.read(expected, end + expected.position()) >= 0) {}
            if (!Arrays.equals(expected.array(), sha256)) {
                throw CommandException.error("expected sha256 " + text(expected.array()) + ", got " + text(sha256)
                        + ": " + path + " is truncated or corrupt");
            }
            return sha256;
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Formats bytes as Go prints a byte slice. */
    private static String text(byte[] bytes) {
        var text = new StringBuilder("[");
        for (byte b : bytes) text.append(text.length() == 1 ? "" : " ").append(b & 0xff);
        return text.append(']').toString();
    }

    /** Reads all records of etcd's buckets, in order. */
    void read(String progressLabel, RecordConsumer records) throws IOException {
        try (var progress = new ProgressBar(progressLabel, file.sizeBytes())) {
            for (var bucket : Bucket.values()) {
                file.read(new String(bucket.bucketName(), StandardCharsets.US_ASCII), (key, value) -> {
                    records.accept(bucket, key, value);
                    progress.add(key.length + value.length);
                });
            }
        }
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
