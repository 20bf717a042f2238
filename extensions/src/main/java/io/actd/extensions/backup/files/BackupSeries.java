package io.actd.extensions.backup.files;

import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.PrivateKeys;
import io.actd.extensions.api.tool.PublicKeys;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A gapless run of change files, with the snapshots taken during it.
 *
 * @param startTime the start time, in whole seconds
 * @param snapshots oldest first; those before the first change file can only be restored individually
 * @param changes oldest first; empty in a backup of etcd
 */
public record BackupSeries(
        Backup backup, Path directory, Instant startTime, List<SavedSnapshot> snapshots, List<ChangeFile> changes) {
    /** Returns the name of the directory, e.g. {@code 20261220T104207Z}. */
    public String name() {
        return directory.getFileName().toString();
    }

    /**
     * Returns when the last change file began. Without one, it is the time of the last snapshot, or else the start
     * time.
     */
    public Instant lastFileTime() {
        if (!changes.isEmpty()) return changes.getLast().time();
        return snapshots.isEmpty() ? startTime : snapshots.getLast().time();
    }

    /** Returns the local path of a snapshot, as {@link Backup#fetch} does. */
    public Path fetch(SavedSnapshot snapshot) throws IOException {
        return backup.fetch(snapshot.path());
    }

    /** Returns the last snapshot at or before this revision, or null. */
    public @Nullable SavedSnapshot snapshotAtOrBefore(long revision) {
        return snapshots.stream()
                .filter(snapshot -> snapshot.revision() <= revision)
                .reduce((a, b) -> b)
                .orElse(null);
    }

    /** Whether the series has every change since that snapshot. */
    public boolean hasChangesSince(SavedSnapshot snapshot) {
        return !changes.isEmpty() && changes.getFirst().firstRevision() <= snapshot.revision() + 1;
    }

    /** Opens a reader for the changes after a snapshot; it may also return earlier ones. The reader fails at a gap. */
    public SeriesReader changesAfter(SavedSnapshot snapshot) {
        return new SeriesReader(backup, filesAfter(snapshot), snapshot.revision());
    }

    /**
     * Returns the files that may have what a snapshot lacks. The time matters because not every log entry has a
     * revision.
     */
    List<ChangeFile> filesAfter(SavedSnapshot snapshot) {
        int from = 0;
        while (from + 1 < changes.size()
                && changes.get(from + 1).firstRevision() <= snapshot.revision() + 1
                && changes.get(from + 1).time().isBefore(snapshot.time())) {
            from++;
        }
        return changes.subList(from, changes.size());
    }

    /**
     * Opens a reader for all changes. They must reach back to the last snapshot; earlier ones may have been deleted.
     */
    public SeriesReader allChanges() {
        return new SeriesReader(
                backup,
                changes,
                snapshots.isEmpty() ? Long.MAX_VALUE : snapshots.getLast().revision());
    }

    /** Returns the cluster ID of the last change file, as {@link Backup#cluster} does. */
    static String cluster(List<BackupSeries> all) throws IOException {
        var extent = all.isEmpty() ? Extent.NONE : all.getLast().extent();
        return extent.clusterId == 0 ? "" : Long.toHexString(extent.clusterId);
    }

    /** Returns the change files in order, and the snapshots, of each series. */
    static List<Path> files(List<BackupSeries> all) {
        return all.stream()
                .flatMap(each -> Stream.concat(
                        each.changes.stream().map(ChangeFile::path),
                        each.snapshots.stream().map(SavedSnapshot::path)))
                .toList();
    }

    /**
     * Refuses to add plain files to encrypted ones, or the other way round.
     *
     * @param keys those of the writer; null if it does not encrypt
     * @throws CommandException if a file is of the other kind
     */
    public static void requireSameKind(List<BackupSeries> all, @Nullable PublicKeys keys, String location) {
        if (files(all).stream().allMatch(file -> EncryptedNames.isEncrypted(file) == (keys != null))) return;
        throw CommandException.error(
                keys == null
                        ? location + " has an encrypted backup: pass --encrypt-to, or use another location"
                        : location + " has a backup that is not encrypted: give the encrypted one another location");
    }

    /** Throws {@link CommandException} if the series is encrypted, and the backup was opened without keys. */
    public void requireReadable() {
        if (backup instanceof DecryptingBackup) return;
        if (files(List.of(this)).stream().anyMatch(EncryptedNames::isEncrypted)) {
            throw PrivateKeys.required(backup.toString());
        }
    }

    /** Whether no file is encrypted to other keys than these. */
    public boolean hasOnly(PublicKeys keys) {
        return files(List.of(this)).stream()
                .flatMap(file -> EncryptedNames.keysId(file).stream())
                .allMatch(keys.id()::equals);
    }

    /** Returns where the log ends, if the last change file is encrypted and has a record. It needs no key. */
    public Optional<LogEnd> encryptedEnd() throws IOException {
        if (changes.isEmpty() || !changes.getLast().isEncrypted()) return Optional.empty();
        var last = changes.getLast();
        if (last.isFinished()) return EncryptedNames.end(last.path());
        var path = backup.fetch(last.path());
        try {
            var journal = Journal.parse(Files.readAllBytes(path)).requireIntact(path);
            return Optional.ofNullable(journal.end());
        } catch (NoSuchFileException e) {
            // The recorder has finished the file since it was listed.
            return EncryptedNames.end(EncryptedNames.findFinished(path).orElseThrow(() -> e));
        }
    }

    /**
     * How far the change files reach. Each component is 0 if it is not known.
     *
     * @param revision the highest revision that they are known to include
     * @param millis the time of the last record, since the epoch
     */
    public record Extent(long clusterId, long revision, long millis) {
        private static final Extent NONE = new Extent(0, 0, 0);
    }

    /** Returns how far the change files reach. It needs no key. */
    public Extent extent() throws IOException {
        if (changes.isEmpty()) return Extent.NONE;
        if (changes.getLast().isEncrypted()) {
            var end = encryptedEnd().orElse(LogEnd.before(changes.getLast()));
            return new Extent(end.clusterId(), end.revision(), end.millis());
        }
        try (var reader = Objects.requireNonNull(readLast())) {
            return new Extent(reader.clusterId(), reader.revision(), reader.millis());
        }
    }

    /** Returns the highest revision that the change files are known to include; 0 if there are none. */
    public long lastRevision() throws IOException {
        return extent().revision;
    }

    /**
     * Reads the last change file to its end, and returns the reader, which the caller must close; null if there is no
     * file.
     */
    public @Nullable SeriesReader readLast() throws IOException {
        if (changes.isEmpty()) return null;
        var reader = new SeriesReader(backup, changes.getLast());
        while (reader.next()) {}
        return reader;
    }
}
