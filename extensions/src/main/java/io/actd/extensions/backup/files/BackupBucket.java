package io.actd.extensions.backup.files;

import io.actd.extensions.api.tool.TempDirectory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * A backup in an object store, with the same names as in a directory. The paths of its files are relative to the
 * prefix. Files are downloaded when they are needed, and deleted on closing or when the JVM exits. Not thread-safe.
 */
public final class BackupBucket implements Backup {
    /** For snapshots, and again for change files. A verification reads most files several times. */
    private static final long CACHE_BYTES = 256 << 20;

    private final ObjectStore store;
    private final TempDirectory downloads;
    private final Cache snapshots = new Cache();
    private final Cache changes = new Cache();
    private Map<String, Long> sizes = Map.of();

    /** Both arguments are closed with this object. */
    BackupBucket(ObjectStore store, TempDirectory downloads) {
        this.store = store;
        this.downloads = downloads;
    }

    /** Returns the name of the object for a file of a series. */
    static String name(Path file) {
        return file.getName(file.getNameCount() - 2) + "/" + file.getFileName();
    }

    /** A backup that was copied from a directory has no writer. */
    @Override
    public String cluster() throws IOException {
        var all = series();
        var writer = new String(store.read(Spool.WRITER), StandardCharsets.UTF_8);
        return writer.isEmpty() ? BackupSeries.cluster(all) : writer.split(" ", 2)[0];
    }

    @Override
    public List<BackupSeries> series() throws IOException {
        sizes = store.list();
        var directories = sizes.keySet().stream()
                .filter(BackupDirectory::isFileOfSeries)
                .map(Path::of)
                .collect(Collectors.groupingBy(file -> file.getName(0), TreeMap::new, Collectors.toList()));
        return directories.entrySet().stream()
                .map(series -> BackupDirectory.parse(this, series.getKey(), series.getValue()))
                .toList();
    }

    @Override
    public long bytes(Path file) throws IOException {
        var bytes = sizes.get(name(file));
        if (bytes == null) throw new NoSuchFileException(store + "/" + name(file));
        return bytes;
    }

    @Override
    public byte[] manifest() throws IOException {
        return store.read(Manifest.NAME, Manifest.MAX_BYTES);
    }

    @Override
    public Path fetch(Path file) throws IOException {
        var local = downloads.path().resolve(file);
        (BackupDirectory.isSnapshot(file) ? snapshots : changes).load(local, bytes(file));
        return local;
    }

    /** Downloaded files, of which the oldest are deleted to make room. */
    private final class Cache {
        private final LinkedHashMap<Path, Long> files = new LinkedHashMap<>();
        private long totalBytes;

        void load(Path local, long bytes) throws IOException {
            if (files.containsKey(local)) return;
            while (!files.isEmpty() && totalBytes + bytes > CACHE_BYTES) {
                var oldest = files.pollFirstEntry();
                totalBytes -= oldest.getValue();
                Files.delete(oldest.getKey());
            }
            store.download(name(local), bytes, local);
            files.put(local, bytes);
            totalBytes += bytes;
        }
    }

    @Override
    public void close() {
        store.close();
        downloads.close();
    }

    @Override
    public String toString() {
        return store.toString();
    }
}
