package io.actd.extensions.backup.files;

import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.PrivateKeys;
import io.actd.extensions.api.tool.TempDirectory;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An encrypted backup, as a reader with private keys sees it. A change file is decrypted in memory. A snapshot needs
 * random access, so it is decrypted into a {@link TempDirectory}. Not thread-safe.
 */
final class DecryptingBackup implements Backup {
    private final Backup stored;
    private final PrivateKeys keys;
    private final TempDirectory directory = new TempDirectory();
    /** The snapshot of which the directory has the content. */
    private @Nullable Path decrypted;

    /** The stored backup is closed with this one. */
    DecryptingBackup(Backup stored, PrivateKeys keys) {
        this.stored = stored;
        this.keys = keys;
    }

    @Override
    public String cluster() throws IOException {
        return stored.cluster();
    }

    /** Refuses a plain file, which may have replaced an encrypted one. */
    @Override
    public List<BackupSeries> series() throws IOException {
        var all = stored.series();
        for (var file : BackupSeries.files(all)) {
            if (EncryptedNames.isEncrypted(file)) continue;
            throw CommandException.error(file + " is not encrypted, although --decrypt-with was passed."
                    + " Omit that flag only if you expect a backup without encryption");
        }
        return all.stream()
                .map(each ->
                        new BackupSeries(this, each.directory(), each.startTime(), each.snapshots(), each.changes()))
                .toList();
    }

    @Override
    public long bytes(Path file) throws IOException {
        return stored.bytes(file);
    }

    @Override
    public byte[] manifest() throws IOException {
        return stored.manifest();
    }

    /** Returns the plain content of a snapshot, and a change file as it is stored. */
    @Override
    public Path fetch(Path file) throws IOException {
        if (!BackupDirectory.isSnapshot(file)) return stored.fetch(file);
        if (!file.equals(decrypted)) {
            if (decrypted != null) Files.deleteIfExists(plainPath(decrypted));
            decrypted = null;
            keys.decrypt(stored.fetch(file), plainPath(file));
            decrypted = file;
        }
        return plainPath(file);
    }

    private Path plainPath(Path snapshot) throws IOException {
        return directory.path().resolve(EncryptedNames.stem(snapshot) + ".db");
    }

    /** Decrypts and authenticates a whole change file, and opens it. */
    ChangeReader read(ChangeFile file) throws IOException {
        var path = stored.fetch(file.path());
        if (file.isFinished()) return readFinished(file.at(path));
        try {
            return readJournal(file, Journal.parse(Files.readAllBytes(path)));
        } catch (NoSuchFileException e) {
            // The recorder has finished the file since it was listed.
            return readFinished(file.at(EncryptedNames.findFinished(path).orElseThrow(() -> e)));
        }
    }

    private ChangeReader readFinished(ChangeFile file) throws IOException {
        var content = keys.decrypt(Files.readAllBytes(file.path()), file.path());
        if (Journal.hasMagic(content)) return readJournal(file, Journal.parse(content));
        return ChangeReader.ofDecrypted(file, content, true);
    }

    private ChangeReader readJournal(ChangeFile file, Journal journal) throws IOException {
        var content = new ByteArrayOutputStream();
        content.writeBytes(ChangeRecord.MAGIC);
        for (var message : journal.requireIntact(file.path()).messages()) {
            content.writeBytes(keys.decrypt(message, file.path()));
        }
        return ChangeReader.ofDecrypted(file, content.toByteArray(), false);
    }

    @Override
    public void close() throws IOException {
        try (stored) {
            directory.close();
        }
    }

    @Override
    public String toString() {
        return stored.toString();
    }
}
