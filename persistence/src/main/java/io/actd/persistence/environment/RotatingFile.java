package io.actd.persistence.environment;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.io.MoreFiles;
import io.actd.protocol.ExtensionApi;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * A log file that is renamed to {@code name-<time>.ext} before it exceeds its maximum size (spec OP-87). A write never
 * spans two files. Not thread-safe.
 */
@ExtensionApi
public final class RotatingFile extends OutputStream {
    private static final Set<StandardOpenOption> TO_CREATE =
            Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    private static final DateTimeFormatter STAMP = DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH-mm-ss.SSS");

    /**
     * Log rotation settings (spec OP-87).
     *
     * @param maxMegabytes the size at which the file is rotated
     * @param maxAgeDays older backups are deleted; 0 for no limit
     * @param maxBackups the number of backups to keep; 0 for all
     * @param localTime whether backup names use local time instead of UTC
     * @param compress whether to gzip backups
     */
    public record Rotation(long maxMegabytes, long maxAgeDays, int maxBackups, boolean localTime, boolean compress) {
        private static final long DEFAULT_MEGABYTES = 100;

        /** {@code maxsize} is in MB, {@code maxage} in days. */
        private record Json(long maxsize, long maxage, int maxbackups, boolean localtime, boolean compress) {}

        /**
         * Reads the JSON object of etcd's {@code --log-rotation-config-json}, and ignores unknown fields.
         *
         * @throws IllegalArgumentException with a message for the operator
         */
        public static Rotation parse(String text) {
            var mapper = new ObjectMapper()
                    .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                    .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
            try {
                var json = mapper.readValue(text, Json.class);
                if (json == null) throw new IllegalArgumentException("log rotation config json: not an object");
                long megabytes = json.maxsize == 0 ? DEFAULT_MEGABYTES : json.maxsize;
                return new Rotation(megabytes, json.maxage, json.maxbackups, json.localtime, json.compress);
            } catch (JsonProcessingException e) {
                throw new IllegalArgumentException("log rotation config json: " + e.getOriginalMessage(), e);
            }
        }
    }

    private final Path file;
    private final Rotation rotation;
    private OutputStream out;
    private long size;
    private long rotatedMillis;
    private @Nullable Thread cleanupThread;

    /** Opens the file for appending, and creates it if necessary. */
    public RotatingFile(Path file, Rotation rotation) throws IOException {
        this.file = file;
        this.rotation = rotation;
        this.out = open(file);
        this.size = Files.size(file);
    }

    /** Creates the file with mode 0600, because it contains user names and keys. */
    private static OutputStream open(Path file) throws IOException {
        if (!Files.exists(file)) {
            FileChannel.open(file, TO_CREATE, Platform.ownerOnlyFile()).close();
        }
        // Windows could not rename the file of a FileOutputStream.
        return Files.newOutputStream(file, StandardOpenOption.APPEND);
    }

    /** Reopens the file if it has been moved, deleted or truncated. */
    public void reopenIfMoved() throws IOException {
        if (Files.exists(file) && (!Files.isRegularFile(file) || Files.size(file) >= size)) return;
        out.close();
        out = open(file);
        size = Files.size(file);
    }

    @Override
    public void write(int b) throws IOException {
        write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        if (size > 0 && size + length > rotation.maxMegabytes() << 20) rotate();
        try {
            out.write(bytes, offset, length);
        } catch (IOException e) {
            if (!Files.isRegularFile(file)) throw e; // opening a pipe would block
            try (var channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
                channel.truncate(size); // removes a partial line left by a full disk
            } catch (IOException truncation) {
                e.addSuppressed(truncation);
            }
            throw e;
        }
        size += length;
    }

    @Override
    public void close() throws IOException {
        out.close();
        awaitCleanup();
    }

    /** Keeps writing to the old file if a new one cannot be opened. */
    private void rotate() throws IOException {
        var zone = rotation.localTime() ? ZoneId.systemDefault() : ZoneOffset.UTC;
        // A fast disk fills a small file within a millisecond, and backup names must be unique.
        rotatedMillis = Math.max(rotatedMillis + 1, System.currentTimeMillis());
        var stamp = STAMP.format(Instant.ofEpochMilli(rotatedMillis).atZone(zone));
        var backup = file.resolveSibling(MoreFiles.getNameWithoutExtension(file) + "-" + stamp + extension());
        if (Files.exists(file)) Files.move(file, backup);
        var full = out;
        out = open(file);
        size = 0;
        full.close();
        awaitCleanup();
        cleanupThread = Thread.ofPlatform().daemon().name("actd-log-rotation").start(() -> cleanUp(backup));
    }

    /**
     * Compresses and deletes backups. Runs on a separate thread, because compressing a large file would block logging
     * for seconds.
     */
    private void cleanUp(Path backup) {
        try {
            if (rotation.compress()) compress(backup);
            deleteOldBackups();
        } catch (IOException e) {
            System.err.println("actd: failed to clean up log backup " + backup + ": " + e.getMessage());
        }
    }

    private void awaitCleanup() {
        try {
            if (cleanupThread != null) cleanupThread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static void compress(Path backup) throws IOException {
        var packed = backup.resolveSibling(backup.getFileName() + ".gz");
        try (var to = new GZIPOutputStream(open(packed))) {
            Files.copy(backup, to);
        }
        Files.delete(backup);
    }

    private void deleteOldBackups() throws IOException {
        var newestFirst = backups();
        var oldest = Instant.now().minus(Duration.ofDays(rotation.maxAgeDays()));
        for (var i = 0; i < newestFirst.size(); i++) {
            var backup = newestFirst.get(i);
            var surplus = rotation.maxBackups() > 0 && i >= rotation.maxBackups();
            var old = rotation.maxAgeDays() > 0
                    && Files.getLastModifiedTime(backup).toInstant().isBefore(oldest);
            if (surplus || old) Files.deleteIfExists(backup);
        }
    }

    private List<Path> backups() throws IOException {
        var backup = Pattern.compile(Pattern.quote(MoreFiles.getNameWithoutExtension(file))
                + "-[-0-9]{10}T[-0-9]{8}\\.[0-9]{3}" + Pattern.quote(extension()) + "(\\.gz)?");
        try (var files = Files.list(file.toAbsolutePath().getParent())) {
            return files.filter(f -> backup.matcher(f.getFileName().toString()).matches())
                    .sorted(Comparator.comparing(Path::toString).reversed())
                    .toList();
        }
    }

    private String extension() {
        var name = file.getFileName().toString();
        var dot = name.lastIndexOf('.');
        return dot < 0 ? "" : name.substring(dot);
    }
}
