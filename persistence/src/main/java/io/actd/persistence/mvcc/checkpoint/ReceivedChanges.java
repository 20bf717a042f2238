package io.actd.persistence.mvcc.checkpoint;

import io.actd.persistence.backend.Backend.CheckpointTarget;
import io.actd.persistence.backend.BufferedBackend;
import io.actd.persistence.environment.Disk;
import io.actd.persistence.mvcc.checkpoint.CheckpointFile.Trailer;
import io.actd.persistence.mvcc.revision.KeyChange;
import io.actd.persistence.mvcc.revision.KeyChange.RunWriter;
import io.actd.persistence.mvcc.revision.KeyValueDecoder;
import io.actd.persistence.mvcc.revision.RevisionKeys;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Notes the revisions of a snapshot without their values while it is received, so that loading the store need not read the values
 * again. The file is a {@link CheckpointFile} with one segment in revision order. The first load deletes it. If the file is incomplete or
 * damaged, that load reads the store instead. Blocking I/O; not thread-safe.
 */
public final class ReceivedChanges implements AutoCloseable {
    private static final String NAME = "received";

    private final RunWriter run = new RunWriter(this::write);
    private @Nullable CheckpointFile file;
    private byte[] lastKey = {};
    private long offset;

    /** Starts an empty file, unless the backend has no {@code target}. I/O errors are thrown as {@link UncheckedIOException}. */
    public ReceivedChanges(Disk disk, @Nullable CheckpointTarget target) {
        if (target == null) return;
        try {
            disk.delete(target.directory());
            disk.createDirectories(target.directory());
            file = new CheckpointFile(disk.open(target.directory().resolve(NAME)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Adds the next record of bucket {@code key}. A malformed one ends the file, and is left for the load to report. */
    public void add(byte[] recordKey, byte[] record) {
        var change = file != null && RevisionKeys.isValid(recordKey) ? decode(recordKey, record) : null;
        if (change == null) close();
        else run.write(change);
        lastKey = recordKey;
    }

    private static @Nullable KeyChange decode(byte[] recordKey, byte[] record) {
        try {
            return KeyValueDecoder.change(recordKey, record);
        } catch (UncheckedIOException malformed) {
            return null;
        }
    }

    private void write(ByteBuffer chunk) {
        try {
            if (file != null) offset = file.writeChunk(offset, chunk);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Completes and closes the file after the store has all records. */
    public void finish() {
        run.flush();
        try (this) {
            if (file != null) file.writeTrailer(offset, new Trailer(0, 0, lastKey, 0, List.of()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        try (var open = file) {
            file = null;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Passes on the changes of a store in revision order, and deletes their file. Returns false if there is no usable file. */
    static boolean drain(Disk disk, BufferedBackend store, Consumer<KeyChange> changes) {
        var target = store.stored().checkpointTarget();
        if (target == null || !disk.exists(target.directory().resolve(NAME))) return false;
        var path = target.directory().resolve(NAME);
        try {
            boolean usable;
            try (var file = new CheckpointFile(disk.openReadOnly(path))) {
                var intact = file.verify();
                usable = !intact.isEmpty()
                        && Arrays.equals(intact.getFirst().trailer().lastKey(), target.lastKey());
                if (usable) file.forEachChange(intact.getFirst(), changes);
            }
            // The file must not outlast the first compaction.
            disk.delete(path);
            disk.syncDirectory(target.directory());
            return usable;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
