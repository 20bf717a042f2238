package io.actd.persistence.mvcc.checkpoint;

import com.google.common.collect.AbstractIterator;
import io.actd.persistence.backend.Backend.CheckpointTarget;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.CorruptStoreException;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.mvcc.checkpoint.CheckpointFile.Segment;
import io.actd.persistence.mvcc.checkpoint.CheckpointFile.Trailer;
import io.actd.persistence.mvcc.index.KeyHistory;
import io.actd.persistence.mvcc.index.KeyIndex;
import io.actd.persistence.mvcc.index.KeySlice;
import io.actd.persistence.mvcc.revision.KeyChange;
import io.actd.persistence.mvcc.revision.KeyChange.RunWriter;
import io.actd.persistence.mvcc.revision.KeyValueDecoder;
import io.actd.persistence.mvcc.revision.RevisionKeys;
import io.actd.persistence.mvcc.revision.WriteListener;
import io.actd.persistence.mvcc.space.RecordCount;
import io.actd.persistence.mvcc.space.StoreSpace;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Saves the key index in the background, so that a start reads only the records that were written since (ADR 23). It
 * also lets a member start, and name the keys, if the records that it covers are damaged. Even a small store therefore
 * has one.
 *
 * <p>A checkpoint is the index as of a flushed revision. Usually it appends the keys that have changed since the last
 * one to the {@link CheckpointFile}. Once those parts outweigh the first, it writes the whole index to a new file.
 * Writes continue meanwhile.
 *
 * <p>The file is only a cache. If it is missing, damaged or does not {@link #matches match} the store, a start reads
 * all records instead. A failure to write it is therefore only logged. Blocking I/O; one thread at a time, which must
 * also run the compactions.
 */
public final class IndexCheckpoint {
    private static final Logger LOG = LoggerFactory.getLogger(IndexCheckpoint.class);

    public static final String NAME = "index";
    private static final String NEW_NAME = "index.tmp";
    /** A start holds one chunk of each segment while it merges them. */
    private static final int MAX_SEGMENTS = 256;

    /** Replaying a record takes about as long as reading this many more bytes. */
    private static final int RECORD_COST_BYTES = 256;

    // A step visits or writes this many keys, fills this many chunks, or reads this many bytes of records. Each takes a
    // few milliseconds.
    private static final int STEP_KEYS = 200_000;
    private static final int STEP_CHUNKS = 128;
    private static final int STEP_READ_BYTES = 1 << 20;
    private static final int PAGE_BYTES = 4096;

    private static final long MIN_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long RETRY_NANOS = TimeUnit.MINUTES.toNanos(1);

    // How long after a checkpoint the next one is due, however little was written. The time grows with the store,
    // because
    // the whole index is written again after MAX_SEGMENTS of them.
    private static final long MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long MAX_AGE_NANOS_PER_RECORD = TimeUnit.MICROSECONDS.toNanos(100);

    private static final long CLOSE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final BufferedBackend backend;
    private final Environment environment;
    private final KeyIndex index;
    private final StoreSpace space;

    private final List<WriteListener> listeners;
    private final boolean loadedFromFile;
    /** The compacted revision when the store was loaded. */
    private final long loadedCompaction;

    private volatile long finishedCompaction;
    /** The valid segments of the file. */
    private volatile List<Segment> segments;
    /** The cost of replaying the records that the checkpoint covers. */
    private long savedCost;

    private long earliestNanos;
    private @Nullable Save saving;

    /**
     * Continues the checkpoint from which the store was loaded, if there was one. It also saves the state of the
     * listeners.
     */
    public IndexCheckpoint(LoadedStore loaded, StoreSpace space, List<WriteListener> listeners) {
        this.backend = loaded.backend();
        this.environment = loaded.environment();
        this.index = loaded.index();
        this.space = space;
        this.listeners = listeners;
        this.segments = loaded.segments();
        this.loadedFromFile = !segments.isEmpty();
        this.loadedCompaction = loaded.scheduledCompaction();
        this.finishedCompaction = loaded.finishedCompaction();
        this.savedCost = cost(loaded.restored());
        this.earliestNanos = environment.clock().nanoTime();
    }

    /**
     * Returns whether a start can continue from a checkpoint. The store must contain its last record, and no compaction
     * may have deleted a later one.
     */
    static boolean matches(Trailer trailer, BufferedBackend backend, CheckpointTarget target, long compactedRevision) {
        return trailer.revision() >= compactedRevision
                && Arrays.compareUnsigned(trailer.lastKey(), target.lastKey()) <= 0
                && trailer.lastChecksum() == checksumOf(backend, trailer.lastKey());
    }

    private static int checksumOf(BufferedBackend backend, byte[] recordKey) {
        try (var record = backend.stored().scan(Bucket.KEY, recordKey, RecordCodec.successor(recordKey))) {
            return record.next() ? (int) record.digest() : 0;
        }
    }

    /**
     * Passes on the changes in the intact segments of a closed store's checkpoint. Returns their revision, or -1 if
     * there are none.
     */
    public static long read(Disk disk, Path directory, Consumer<KeyChange> changes) throws IOException {
        try (var file = new CheckpointFile(disk.openReadOnly(directory.resolve(NAME)))) {
            var intact = file.verify();
            for (var segment : intact) file.forEachChange(segment, changes);
            return intact.isEmpty() ? -1 : intact.getLast().trailer().revision();
        }
    }

    private static long cost(RecordCount count) {
        return count.bytes() + RECORD_COST_BYTES * count.records();
    }

    /** Returns the revision of the checkpoint on disk, or -1 if there is none. Thread-safe. */
    public long revision() {
        var valid = segments;
        return valid.isEmpty() ? -1 : valid.getLast().trailer().revision();
    }

    /** Returns the length of the valid part of the file. Thread-safe. */
    public long sizeBytes() {
        var valid = segments;
        return valid.isEmpty() ? 0 : valid.getLast().end();
    }

    /**
     * Opens the file for a snapshot, or returns null if there is none. It suits any later flush, as it would after a
     * crash. Thread-safe.
     */
    public Disk.@Nullable DiskFile openFile() {
        var target = backend.stored().checkpointTarget();
        try {
            return target == null || segments.isEmpty()
                    ? null
                    : environment.disk().openReadOnly(target.directory().resolve(NAME));
        } catch (IOException e) {
            return null;
        }
    }

    /**
     * Returns whether the store was loaded from a checkpoint. The load has then skipped records, whose checksums only a
     * scrub verifies.
     */
    public boolean wasLoaded() {
        return loadedFromFile;
    }

    /** Notes that the backend has durably recorded the end of a compaction. */
    public void onCompactionFinished(long revision) {
        finishedCompaction = revision;
    }

    /**
     * Returns how long to wait until {@link #step} has work, in nanoseconds, or -1 if it has none before the next
     * flush.
     */
    public long delayNanos() {
        if (saving != null) return 0;
        var target = backend.stored().checkpointTarget();
        if (target == null || flushedRevision(target) <= revision()) return -1;
        // The loader does not know all records that an interrupted compaction has left, so a checkpoint would not count
        // them.
        if (segments.isEmpty() && finishedCompaction < loadedCompaction) return -1;
        long dueNanos = earliestNanos;
        if (cost(space.added()) - savedCost < target.intervalBytes()) {
            dueNanos += MAX_AGE_NANOS + MAX_AGE_NANOS_PER_RECORD * space.recordCount();
        }
        return Math.max(0, dueNanos - environment.clock().nanoTime());
    }

    private long flushedRevision(CheckpointTarget target) {
        long newest = target.lastKey().length == 0 ? -1 : RevisionKeys.main(target.lastKey());
        return Math.max(newest, finishedCompaction);
    }

    /** Writes a checkpoint for a few milliseconds, if one is due. */
    public void step() {
        if (delayNanos() == 0) work(-1);
    }

    /** Covers all flushed records, unless that takes more than a second. */
    public void saveBeforeClose() {
        var clock = environment.clock();
        for (long start = clock.nanoTime(); delayNanos() >= 0 && clock.nanoTime() - start < CLOSE_TIMEOUT_NANOS; ) {
            work(-1);
            if (saving == null) return;
        }
    }

    /**
     * Like {@link #step}, but works on any checkpoint that would otherwise be older than this flushed revision. Returns
     * false once there is none.
     */
    public boolean stepUpTo(long revision) {
        if (isBelow(revision)) work(revision);
        return isBelow(revision);
    }

    private boolean isBelow(long revision) {
        return (saving != null && saving.revision < revision) || (!segments.isEmpty() && revision() < revision);
    }

    private void work(long minRevision) {
        var target = Objects.requireNonNull(backend.stored().checkpointTarget());
        var clock = environment.clock();
        var save = saving != null ? saving : new Save(Math.max(minRevision, flushedRevision(target)));
        saving = null;
        try {
            if (save.step(target)) saving = save;
            else earliestNanos = clock.nanoTime() + MIN_PAUSE_NANOS;
        } catch (CorruptStoreException e) {
            earliestNanos =
                    clock.nanoTime() + MIN_PAUSE_NANOS; // the file is kept, because a damaged store needs it most
        } catch (IOException | UncheckedIOException e) {
            LOG.warn("failed to save a checkpoint of the key index in {}: {}", target.directory(), e.toString());
            segments = List.of();
            earliestNanos = clock.nanoTime() + RETRY_NANOS;
            try {
                environment.disk().delete(target.directory()); // the disk may be full
            } catch (IOException alsoFailed) {
                LOG.warn("failed to delete {}: {}", target.directory(), alsoFailed.toString());
            }
        }
    }

    /** Returns whether the whole index should be written again, because the file has grown or the index has shrunk. */
    private boolean needsRewrite() {
        if (segments.isEmpty() || segments.size() >= MAX_SEGMENTS) return true;
        long first = segments.getFirst().trailer().changes();
        long all = segments.stream()
                .mapToLong(segment -> segment.trailer().changes())
                .sum();
        return all - first > first / 2 || first > 2 * space.recordCount();
    }

    /** Writes one segment. It keeps no file open between its steps, so it can simply be dropped. */
    private final class Save {
        private final long revision;
        private final long cost = cost(space.added());
        /** The segments that this one follows. */
        private final List<Segment> earlier = needsRewrite() ? List.of() : segments;

        private final long afterRevision = earlier.isEmpty() ? -1 : revision();
        private final long start = earlier.isEmpty() ? 0 : earlier.getLast().end();
        private final KeySlice.Cursor keys = index.all().ascendingChangedAfter(afterRevision);
        private final List<ByteBuffer> chunks = new ArrayList<>();
        private final RunWriter run = new RunWriter(chunks::add);
        /** The changes of the current key that are not written yet. */
        private Iterator<KeyChange> pending = Collections.emptyIterator();

        private long offset = start;
        private long changes;
        private long readBytes;
        private long flushedRevision;

        Save(long revision) {
            this.revision = revision;
        }

        /** Returns false once the segment is complete and durable. */
        boolean step(CheckpointTarget target) throws IOException {
            flushedRevision = flushedRevision(target);
            boolean more = encodeSome();
            var disk = environment.disk();
            var path = target.directory().resolve(earlier.isEmpty() ? NEW_NAME : NAME);
            if (!disk.exists(target.directory())) disk.createDirectories(target.directory());
            Segment segment;
            try (var file = new CheckpointFile(disk.open(path))) {
                file.truncate(offset);
                for (var chunk : chunks) offset = file.writeChunk(offset, chunk);
                chunks.clear();
                environment.failpoints().hit("checkpoint-after-chunks");
                if (more) {
                    file.sync(); // syncing everything at the end would stall the disk for the WAL
                    return true;
                }
                var states = listeners.stream()
                        .map(listener -> listener.save(revision))
                        .toList();
                var trailer =
                        new Trailer(revision, changes, target.lastKey(), checksumOf(backend, target.lastKey()), states);
                segment = new Segment(start, offset, file.writeTrailer(offset, trailer), trailer);
                file.sync();
            }
            if (earlier.isEmpty()) {
                disk.rename(path, target.directory().resolve(NAME));
                environment.failpoints().hit("checkpoint-after-rename-before-dirsync");
                disk.syncDirectory(target.directory());
            }
            segments = Stream.concat(earlier.stream(), Stream.of(segment)).toList();
            savedCost = cost;
            return false;
        }

        /** Returns false if no change is left. */
        private boolean encodeSome() {
            readBytes = 0;
            for (int work = 0; work < STEP_KEYS && chunks.size() < STEP_CHUNKS && readBytes < STEP_READ_BYTES; work++) {
                if (pending.hasNext()) {
                    run.write(pending.next());
                    changes++;
                } else if (keys.next()) {
                    var history = keys.history();
                    if (history.lastChange() > afterRevision) pending = changesOf(keys.key(), history);
                } else {
                    run.flush();
                    return false;
                }
            }
            return true;
        }

        private Iterator<KeyChange> changesOf(byte[] key, KeyHistory history) {
            int newest = history.find(revision);
            return new AbstractIterator<>() {
                private int at = history.find(afterRevision) + 1;

                @Override
                protected @Nullable KeyChange computeNext() {
                    return at > newest ? endOfData() : change(key, history, at++, newest);
                }
            };
        }

        private KeyChange change(byte[] key, KeyHistory history, int at, int newest) {
            long main = history.main(at);
            int sub = history.sub(at);
            if (at < newest || history.isTombstone(at)) {
                return new KeyChange(key, main, sub, history.recordBytes(at), 0, 0, 0, 0);
            }
            if (at == history.size() - 1) {
                return new KeyChange(
                        key,
                        main,
                        sub,
                        history.recordBytes(at),
                        history.liveBytes,
                        history.createRevision,
                        history.version,
                        history.lease);
            }
            // A start replays the next change, because the trailer requires that the store has all that is flushed now.
            if (history.main(at + 1) <= flushedRevision) {
                return new KeyChange(key, main, sub, history.recordBytes(at), key.length, main, 1, 0);
            }
            // A crash may lose the next change, and only the record still has the version and the lease of this one.
            var recordKey = RevisionKeys.put(main, sub);
            readBytes += Math.max(history.recordBytes(at), PAGE_BYTES);
            return KeyValueDecoder.change(recordKey, Objects.requireNonNull(backend.get(Bucket.KEY, recordKey)));
        }
    }
}
