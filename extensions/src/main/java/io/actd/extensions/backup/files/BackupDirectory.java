package io.actd.extensions.backup.files;

import com.google.common.primitives.Longs;
import io.actd.extensions.api.tool.CommandException;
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
import java.util.regex.Pattern;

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
                && FILE.matcher(parts[1]).matches();
    }

    /** Describes a series by the names of its directory and its files. */
    static BackupSeries parse(Backup backup, Path directory, List<Path> files) {
        var startTime = TIME.parse(directory.getFileName().toString(), Instant::from);
        var snapshots = new ArrayList<SavedSnapshot>();
        var changes = new ArrayList<ChangeFile>();
        for (var file : files) {
            var name = FILE.matcher(file.getFileName().toString());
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

    /** Creates a change file in the series. The caller must close the writer. */
    public static ChangeWriter createChangeFile(BackupSeries series, Instant now, long firstRevision)
            throws IOException {
        var time = now.truncatedTo(ChronoUnit.SECONDS);
        var earlier = parse(series.backup(), series.directory(), list(series.directory()))
                .changes();
        if (!earlier.isEmpty() && earlier.getLast().time().isAfter(time)) {
            time = earlier.getLast().time();
        }
        var same = "-r" + firstRevision + ".changes";
        // If the server failed immediately, a file without changes already has this name.
        while (Files.exists(series.directory().resolve(TIME.format(time) + same))) time = time.plusSeconds(1);
        var part = series.directory().resolve(TIME.format(time) + same + ChangeFile.PART);
        return ChangeWriter.create(new ChangeFile(part, time, firstRevision, false));
    }

    public Path tempSnapshot() {
        return path.resolve("snapshot" + ChangeFile.PART);
    }

    /** Renames the complete and durable {@link #tempSnapshot} into the series, and returns its new path. */
    public Path addSnapshot(BackupSeries series, Instant time, long revision) throws IOException {
        var name = TIME.format(time) + "-r" + revision + ".db";
        Files.move(tempSnapshot(), series.directory().resolve(name), StandardCopyOption.ATOMIC_MOVE);
        sync(series.directory());
        return series.directory().resolve(name);
    }

    /** Recovers after a killed process: deletes its partial snapshot and finishes its change files. */
    public void recoverUnfinished() throws IOException {
        Files.deleteIfExists(tempSnapshot());
        for (var one : series()) {
            for (var file : one.changes()) {
                if (!file.isFinished()) ChangeWriter.recoverUnfinished(file);
            }
        }
    }

    /** Deletes the files, and any series that become empty. */
    public void delete(List<Path> files) throws IOException {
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
