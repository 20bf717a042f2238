package io.actd.extensions.backup.files;

import io.actd.extensions.api.tool.EncryptedFile;
import io.actd.extensions.api.tool.OwnerOnlyFile;
import io.actd.extensions.api.tool.PublicKeys;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/**
 * An encrypted change file. Each record is encrypted twice: into a {@link Journal}, where it is durable and readable at
 * once, and into the file that replaces the journal in the end.
 */
final class EncryptedChangeOutput implements ChangeOutput {
    /** Each frame costs a reader an operation with its private key. */
    private static final int FULL_FRAMES = 10_000;

    private final Path journalPath;
    private final PublicKeys keys;
    private final FileChannel journal;
    private final EncryptedFile whole;
    private LogEnd end;
    private long journalBytes;
    private int frames;

    EncryptedChangeOutput(ChangeFile unfinished, PublicKeys keys) throws IOException {
        this.journalPath = unfinished.path();
        this.keys = keys;
        this.end = LogEnd.before(unfinished);
        this.journal = OwnerOnlyFile.create(journalPath);
        writeJournal(ByteBuffer.wrap(Journal.MAGIC));
        BackupDirectory.sync(journalPath.resolveSibling("."));
        this.whole = new EncryptedFile(tempPath(journalPath), keys);
        whole.write(ChangeRecord.MAGIC);
    }

    /**
     * Finishes the journal of a killed process. Nobody here can decrypt it, so its valid frames become the content of
     * the change file.
     */
    static void recover(Path journalPath, PublicKeys keys) throws IOException {
        var bytes = Files.readAllBytes(journalPath);
        var journal = Journal.parse(bytes);
        var end = journal.end();
        if (end == null || EncryptedNames.findFinished(journalPath).isPresent()) {
            Files.deleteIfExists(tempPath(journalPath));
            Files.delete(journalPath);
            return;
        }
        try (var whole = new EncryptedFile(tempPath(journalPath), keys)) {
            whole.write(bytes, 0, journal.validBytes());
            whole.finish();
        }
        replaceJournal(journalPath, end);
    }

    private static Path tempPath(Path journalPath) {
        return journalPath.resolveSibling("changes" + ChangeFile.PART);
    }

    private static Path replaceJournal(Path journalPath, LogEnd end) throws IOException {
        var finished = EncryptedNames.finished(journalPath, end);
        Files.move(tempPath(journalPath), finished, StandardCopyOption.ATOMIC_MOVE);
        BackupDirectory.sync(journalPath.resolveSibling("."));
        Files.delete(journalPath);
        return finished;
    }

    @Override
    public void append(ChangeRecord record, byte[] encoded) throws IOException {
        end = end.after(record);
        writeJournal(Journal.frame(end, keys.encrypt(encoded)));
        frames++;
        whole.write(encoded);
    }

    private void writeJournal(ByteBuffer some) throws IOException {
        try {
            while (some.hasRemaining()) journalBytes += journal.write(some);
            journal.force(false);
        } catch (IOException e) {
            throw new IOException(journalPath + ": " + e.getMessage(), e);
        }
    }

    /** Each record is already durable. */
    @Override
    public void force() {}

    @Override
    public boolean isFull() {
        return journalBytes >= ChangeFile.FULL_BYTES || frames >= FULL_FRAMES;
    }

    @Override
    public Path finish(byte[] endRecord) throws IOException {
        whole.write(endRecord);
        whole.finish();
        close();
        return replaceJournal(journalPath, end);
    }

    @Override
    public void close() throws IOException {
        try (journal) {
            whole.close();
        }
    }
}
