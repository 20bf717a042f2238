package io.actd.extensions.backup.files;

import com.google.common.io.MoreFiles;
import com.google.common.primitives.Longs;
import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.PublicKeys;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.BiFunction;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The directory of a backup. The package comment explains the names of its files. */
public record BackupDirectory(Path path) implements Backup {
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmssX").withZone(ZoneOffset.UTC);
    private static final Pattern SERIES = Pattern.compile("[0-9]{8}T[0-9]{6}Z");
    private static final Pattern FILE = Pattern.compile("([0-9]{8}T[0-9]{6}Z)-r([0-9]+)\\.(db|changes)(\\.part)?");

    /** Creates the directory if it is missing, and locks it against other writers until the result is closed. */
    public Closeable lock() throws IOException {
        Files.createDirectories(path);
        var file = FileChannel.open(path.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        try {
            if (file.tryLock() != null) return file;
        } catch (OverlappingFileLockException e) {
            // this process holds the lock
        }
        file.close();
        throw CommandException.error("another backup is writing to " + path);
    }

    /** Returns the ID of the cluster whose backup this is; 0 if none was saved. */
    public long clusterId() throws IOException {
        var file = path.resolve("cluster");
        return Files.exists(file) && Files.size(file) == Long.BYTES ? Longs.fromByteArray(Files.readAllBytes(file)) : 0;
    }

    @Override
    public String cluster() throws IOException {
        return clusterId() == 0 ? BackupSeries.cluster(series()) : Long.toHexString(clusterId());
    }

    public void saveClusterId(long id) throws IOException {
        sync(Files.write(path.resolve("cluster"), Longs.toByteArray(id)));
    }

    @Override
    public List<BackupSeries> series() throws IOException {
        if (Files.isRegularFile(path)) {
            throw CommandException.error(path + " is a file: pass the directory that \"backup run\" writes to."
                    + " To read a single snapshot, restore it with \"actdutl"
                    + " snapshot restore\" and start a member on it");
        }
        if (!Files.isDirectory(path)) throw CommandException.error(path + ": no such directory");
        var all = new ArrayList<BackupSeries>();
        for (var directory : list(path)) {
            var name = directory.getFileName().toString();
            if (SERIES.matcher(name).matches()) all.add(parse(this, directory, list(directory)));
        }
        return all;
    }

    @Override
    public long bytes(Path file) throws IOException {
        return Files.size(file);
    }

    @Override
    public byte[] manifest() throws IOException {
        var file = path.resolve(Manifest.NAME);
        if (!Files.exists(file)) return new byte[0];
        return MoreFiles.asByteSource(file).slice(0, Manifest.MAX_BYTES).read();
    }

    /** Adds the new files of an encrypted backup to its manifest. Does nothing in a plain one. */
    public void updateManifest() throws IOException {
        changeManifest(Manifest::with);
    }

    private void changeManifest(BiFunction<Manifest, List<Path>, Manifest> change) throws IOException {
        var files = BackupSeries.files(series());
        if (files.stream().noneMatch(EncryptedNames::isEncrypted)) return;
        var next = change.apply(Manifest.parse(manifest(), this), files);
        var part = Files.write(path.resolve(Manifest.NAME + ChangeFile.PART), next.bytes());
        sync(part);
        Files.move(part, path.resolve(Manifest.NAME), StandardCopyOption.ATOMIC_MOVE);
        sync(path);
    }

    @Override
    public Path fetch(Path file) {
        return file;
    }

    @Override
    public void close() {}

    @Override
    public String toString() {
        return path.toString();
    }

    /** Whether the name is {@code SERIES/FILE}. */
    static boolean isFileOfSeries(String name) {
        var parts = name.split("/", -1);
        return parts.length == 2
                && SERIES.matcher(parts[0]).matches()
                && FILE.matcher(EncryptedNames.plain(parts[1])).matches();
    }

    /** Whether a file of a series is a snapshot. */
    static boolean isSnapshot(Path file) {
        return EncryptedNames.plain(file.getFileName().toString()).endsWith(".db");
    }

    /** Describes a series by the names of its directory and its files. */
    static BackupSeries parse(Backup backup, Path directory, List<Path> files) {
        var startTime = TIME.parse(directory.getFileName().toString(), Instant::from);
        var snapshots = new ArrayList<SavedSnapshot>();
        var changes = new ArrayList<ChangeFile>();
        for (var file : files) {
            var name = FILE.matcher(EncryptedNames.plain(file.getFileName().toString()));
            if (!name.matches()) continue;
            var time = TIME.parse(name.group(1), Instant::from);
            long revision = Long.parseLong(name.group(2));
            boolean finished = name.group(4) == null;
            if (name.group(3).equals("changes")) changes.add(new ChangeFile(file, time, revision, finished));
            else if (finished) snapshots.add(new SavedSnapshot(file, time, revision));
        }
        snapshots.sort(Comparator.comparing(SavedSnapshot::time).thenComparing(SavedSnapshot::revision));
        changes.sort(Comparator.comparing(ChangeFile::time).thenComparing(ChangeFile::firstRevision));
        return new BackupSeries(backup, directory, startTime, snapshots, changes);
    }

    /** Lists a directory sorted by name, which for series is chronological. */
    private static List<Path> list(Path directory) throws IOException {
        try (var files = Files.list(directory)) {
            return files.sorted(Comparator.comparing(file -> file.getFileName().toString()))
                    .toList();
        }
    }

    /** Creates the directory of a new, empty series. */
    public BackupSeries createSeries(Instant now) throws IOException {
        var startTime = now.truncatedTo(ChronoUnit.SECONDS);
        while (Files.exists(path.resolve(TIME.format(startTime)))) startTime = startTime.plusSeconds(1);
        var directory = Files.createDirectory(path.resolve(TIME.format(startTime)));
        sync(path);
        return new BackupSeries(this, directory, startTime, List.of(), List.of());
    }

    /** Creates a plain change file in the series. The caller must close the writer. */
    public static ChangeWriter createChangeFile(BackupSeries series, Instant now, long firstRevision)
            throws IOException {
        return createChangeFile(series, now, firstRevision, null);
    }

    /** Creates a change file that is encrypted to these keys, or plain if they are null. */
    public static ChangeWriter createChangeFile(
            BackupSeries series, Instant now, long firstRevision, @Nullable PublicKeys keys) throws IOException {
        var time = now.truncatedTo(ChronoUnit.SECONDS);
        var earlier = parse(series.backup(), series.directory(), list(series.directory()))
                .changes();
        if (!earlier.isEmpty() && earlier.getLast().time().isAfter(time)) {
            time = earlier.getLast().time();
        }
        var taken =
                earlier.stream().map(file -> EncryptedNames.stem(file.path())).collect(Collectors.toSet());
        // If the server failed immediately, a file without changes already has this name.
        while (taken.contains(stem(time, firstRevision))) time = time.plusSeconds(1);
        var stem = stem(time, firstRevision);
        var name = keys == null ? stem + ".changes" + ChangeFile.PART : EncryptedNames.journal(stem, keys);
        var file = new ChangeFile(series.directory().resolve(name), time, firstRevision, false);
        return keys == null ? ChangeWriter.create(file) : ChangeWriter.create(file, keys);
    }

    private static String stem(Instant time, long revision) {
        return TIME.format(time) + "-r" + revision;
    }

    public Path tempSnapshot() {
        return path.resolve("snapshot" + ChangeFile.PART);
    }

    /**
     * Renames the complete and durable {@link #tempSnapshot} into the series, and returns its new path.
     *
     * @param keys those to which it is encrypted; null if it is plain
     */
    public Path addSnapshot(BackupSeries series, Instant time, long revision, @Nullable PublicKeys keys)
            throws IOException {
        var stem = stem(time, revision);
        var name = keys == null ? stem + ".db" : EncryptedNames.snapshot(stem, keys);
        Files.move(tempSnapshot(), series.directory().resolve(name), StandardCopyOption.ATOMIC_MOVE);
        sync(series.directory());
        return series.directory().resolve(name);
    }

    /**
     * Recovers after a killed process: deletes its partial snapshot and finishes its change files.
     *
     * @param keys null if, and only if, the backup is plain
     */
    public void recoverUnfinished(@Nullable PublicKeys keys) throws IOException {
        Files.deleteIfExists(tempSnapshot());
        for (var one : series()) {
            for (var file : one.changes()) {
                if (file.isFinished()) continue;
                if (keys == null) ChangeWriter.recoverUnfinished(file);
                else EncryptedChangeOutput.recover(file.path(), keys);
            }
        }
    }

    /** Deletes the files, and any series that become empty. */
    public void delete(List<Path> files) throws IOException {
        changeManifest((manifest, all) -> manifest.without(files, all));
        for (var file : files) Files.deleteIfExists(file);
        for (var one : series()) {
            if (one.snapshots().isEmpty()
                    && one.changes().isEmpty()
                    && list(one.directory()).isEmpty()) {
                Files.delete(one.directory());
            }
        }
    }

    static void sync(Path path) throws IOException {
        try (var opened = FileChannel.open(path)) {
            opened.force(true);
        }
    }
}
