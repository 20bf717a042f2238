package io.actd.extensions.backup.files;

import com.google.common.io.ByteSource;
import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.TempDirectory;
import java.io.Closeable;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A local backup directory whose finished files are moved to a bucket. Of the uploaded files it keeps the last change
 * file, and an empty file with the name of the last snapshot, so that a recorder can resume while the bucket is
 * unreachable.
 *
 * <p>The object {@code writer} holds the cluster ID and a random ID of the spool that may write. A new spool replaces
 * it, and then looks where the backup ends. The previous spool reads it before each upload, so it adds at most the
 * uploads that it has begun. Those overlap with the files of the new spool, and readers skip repeated changes.
 *
 * <p>One thread may upload change files while another uploads snapshots and deletes.
 */
public final class Spool implements Closeable {
    static final String WRITER = "writer";
    private static final String PROBE = "probe";
    private static final int PROBE_BYTES = 200_000;

    private final ObjectStore store;
    private final BackupBucket bucket;
    private final BackupDirectory directory;
    private final Path writerFile;
    private boolean connected;
    /** That of the bucket, once an encrypted file has been uploaded. */
    private @Nullable Manifest manifest;
    /** The files that were both here and in the bucket at the start. */
    private final Set<Path> uploadedBefore = ConcurrentHashMap.newKeySet();

    /**
     * Opens the spool of a URL, which is a subdirectory of {@code parent}.
     *
     * @throws CommandException if the URL is not {@code s3://BUCKET/PREFIX}
     */
    public Spool(String url, Path parent, Consumer<String> log) throws IOException {
        store = ObjectStore.open(url, log);
        var name = URLEncoder.encode(store.toString().replace("://", "-"), StandardCharsets.UTF_8);
        directory = new BackupDirectory(parent.resolve(name));
        bucket = new BackupBucket(store, new TempDirectory(directory.path()));
        writerFile = directory.path().resolve(WRITER);
    }

    /** Returns the local directory, which the caller must lock. */
    public BackupDirectory directory() {
        return directory;
    }

    /** Returns the series in the bucket. */
    public List<BackupSeries> uploadedSeries() throws IOException {
        return bucket.series();
    }

    /** Whether {@link #takeOver} has yet to succeed. */
    public boolean isNew() {
        return !Files.exists(writerFile);
    }

    /**
     * Makes this spool the writer of the bucket, and copies the end of the backup to it.
     *
     * @param mayContinue whether this cluster may continue the given series of a cluster with another ID
     * @throws CommandException if the bucket has the backup of another cluster, which is then left as it is
     */
    public synchronized void takeOver(long clusterId, Predicate<List<BackupSeries>> mayContinue) throws IOException {
        Files.setPosixFilePermissions(directory.path(), PosixFilePermissions.fromString("rwx------"));
        var cluster = Long.toHexString(clusterId);
        var previous = bucket.cluster();
        if (!previous.isEmpty()
                && !previous.equals(cluster)
                && !mayContinue.test(bucket.series())
                // The previous writer may have followed a restore.
                && !BackupSeries.cluster(bucket.series()).equals(cluster)) {
            throw CommandException.error(store + " is the backup of cluster " + previous + ", and this is " + cluster
                    + ": use another prefix");
        }
        checkRoundTrip();
        var writer = (cluster + " " + UUID.randomUUID() + "\n").getBytes(StandardCharsets.UTF_8);
        store.upload(WRITER, ByteSource.wrap(writer));
        store.abortUploads("", BackupDirectory::isFileOfSeries);
        for (var left : directory.series()) {
            MoreFiles.deleteRecursively(left.directory(), RecursiveDeleteOption.ALLOW_INSECURE);
        }
        var all = bucket.series();
        if (!all.isEmpty()) copyEnd(all.getLast());
        var part = Files.write(writerFile.resolveSibling(WRITER + ChangeFile.PART), writer);
        BackupDirectory.sync(part);
        Files.move(part, writerFile, StandardCopyOption.ATOMIC_MOVE);
        BackupDirectory.sync(directory.path());
        connected = true;
    }

    private void copyEnd(BackupSeries series) throws IOException {
        var local = Files.createDirectory(directory.path().resolve(series.name()));
        if (!series.changes().isEmpty()) {
            var last = series.changes().getLast().path();
            var copy = directory.path().resolve(last);
            store.download(BackupBucket.name(last), bucket.bytes(last), copy);
            BackupDirectory.sync(copy);
            uploadedBefore.add(copy);
        }
        if (!series.snapshots().isEmpty()) {
            Files.createFile(
                    directory.path().resolve(series.snapshots().getLast().path()));
        }
        BackupDirectory.sync(local);
    }

    private void checkRoundTrip() throws IOException {
        var sent = new byte[PROBE_BYTES];
        ThreadLocalRandom.current().nextBytes(sent);
        store.upload(PROBE, ByteSource.wrap(sent));
        var received = store.read(PROBE);
        if (!Arrays.equals(sent, received)) {
            throw new IOException(store + "/" + PROBE + " came back changed (" + sent.length + " bytes written, "
                    + received.length + " read): the server alters objects, or another backup is starting");
        }
    }

    /** Precedes the first upload of a spool that is not new. */
    private synchronized void connect() throws IOException {
        if (connected) return;
        requireWriter();
        checkRoundTrip();
        var sizes = store.list();
        for (var series : directory.series()) {
            for (var file : series.changes()) {
                var bytes = sizes.get(BackupBucket.name(file.path()));
                if (bytes != null && bytes == Files.size(file.path())) uploadedBefore.add(file.path());
            }
        }
        connected = true;
    }

    private void requireWriter() throws IOException {
        var writer = store.read(WRITER);
        if (Arrays.equals(writer, Files.readAllBytes(writerFile))) return;
        var what =
                writer.length == 0 ? store + "/" + WRITER + " was deleted" : "another backup has taken over " + store;
        throw CommandException.error(what + "; to continue from here instead, delete " + directory);
    }

    /**
     * Uploads a finished file. Change files must be uploaded in order.
     *
     * @throws IOException if the call should be repeated
     * @throws CommandException if this spool is no longer the writer
     */
    public void upload(Path file) throws IOException {
        connect();
        if (!uploadedBefore.remove(file)) {
            requireWriter();
            store.upload(BackupBucket.name(file), MoreFiles.asByteSource(file));
        }
        if (EncryptedNames.isEncrypted(file)) changeManifest(current -> current.with(List.of(file)));
    }

    /** An earlier run may have ended between an upload and this change, so the first one also adds what is there. */
    private synchronized void changeManifest(UnaryOperator<Manifest> change) throws IOException {
        var current = manifest != null
                ? manifest
                : Manifest.parse(bucket.manifest(), bucket).with(BackupSeries.files(bucket.series()));
        var next = change.apply(current);
        store.upload(Manifest.NAME, ByteSource.wrap(next.bytes()));
        manifest = next;
    }

    /** Deletes an uploaded file from the spool, with its directory if that becomes empty. A later file must exist. */
    public synchronized void release(Path file) throws IOException {
        Files.deleteIfExists(file);
        try {
            Files.deleteIfExists(Objects.requireNonNull(file.getParent()));
        } catch (DirectoryNotEmptyException e) {
            // the series has more files
        }
    }

    /**
     * Deletes the expired files from the bucket, one by one, because a batch has no order. Throws like {@link #upload}.
     */
    public void deleteExpired(RetentionPolicy retention) throws IOException {
        var all = bucket.series();
        if (all.isEmpty() || all.getLast().snapshots().isEmpty()) return; // the previous series is still needed
        requireWriter();
        var expired = retention.expiredFiles(all, Instant.now());
        if (expired.stream().anyMatch(EncryptedNames::isEncrypted)) {
            changeManifest(current -> current.without(expired, BackupSeries.files(all)));
        }
        for (var file : expired) store.delete(BackupBucket.name(file));
    }

    @Override
    public void close() {
        bucket.close();
    }

    /** Returns the URL of the backup. */
    @Override
    public String toString() {
        return store.toString();
    }
}
