package io.actd.extensions.timetravel;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.statemachine.StateExtension.Table;
import io.actd.statemachine.operation.State;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The replicated map between revisions and the times that the proposing members put into their commands. Modified by
 * the writer thread, readable from any thread.
 *
 * <p>The map is a sequence of {@link TimeSpan}s in chunks, each of which is one record of bucket
 * {@code revision_times}. A new span covers one millisecond and enters level 0. When a level overflows, its two oldest
 * chunks are thinned into one chunk of the next level. So at least the last 3 968 milliseconds with a write are exact,
 * older ones lose precision in proportion to their age, and there are never more than 65 536 spans.
 */
final class RevisionTimes implements Table {
    private static final int CHUNK_SPANS = 128;
    private static final int CHUNKS_PER_LEVEL = 32;
    private static final int LEVELS = 16;

    /**
     * One record.
     *
     * @param afterRevision the revision before its first span, and the key of the record
     */
    private record Chunk(long afterRevision, int level, List<TimeSpan> spans) {
        long lastRevision() {
            return spans.getLast().revision();
        }

        byte[] key() {
            return RecordCodec.uint64(afterRevision);
        }

        /** Encodes the level, and then each number as its difference from the previous one. */
        byte[] encode() {
            var bytes = ByteString.newOutput();
            var out = CodedOutputStream.newInstance(bytes, 256);
            try {
                out.writeUInt32NoTag(level);
                var previous = new TimeSpan(0, 0, afterRevision);
                for (var span : spans) {
                    out.writeSInt64NoTag(span.firstMillis() - previous.lastMillis());
                    out.writeUInt64NoTag(span.lastMillis() - span.firstMillis());
                    out.writeUInt64NoTag(span.revision() - previous.revision());
                    previous = span;
                }
                out.flush();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            return bytes.toByteString().toByteArray();
        }

        static Chunk decode(byte[] key, byte[] value) {
            var in = CodedInputStream.newInstance(value);
            try {
                var chunk = new Chunk(RecordCodec.uint64(key), in.readUInt32(), new ArrayList<>());
                for (var span = new TimeSpan(0, 0, chunk.afterRevision); !in.isAtEnd(); chunk.spans.add(span)) {
                    long first = span.lastMillis() + in.readSInt64();
                    span = new TimeSpan(first, first + in.readUInt64(), span.revision() + in.readUInt64());
                }
                return chunk;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private final BufferedBackend backend;
    /** [persistent] oldest first, so levels descend. Only the last one grows. */
    private final List<Chunk> chunks = new ArrayList<>();
    /** Whether the last chunk differs from its record. */
    private boolean dirty;

    // The revisions of the store after the previous command. Writer thread only.
    private long appliedRevision;
    private long trimmedRevision;

    private RevisionTimes(BufferedBackend backend, long appliedRevision, long compactedRevision) {
        this.trimmedRevision = compactedRevision;
        this.appliedRevision = appliedRevision;
        this.backend = backend;
    }

    /**
     * Loads the map of a store. A map that does not end at the store's revision is discarded: etcd or a restore has
     * added revisions whose times are unknown.
     */
    static RevisionTimes load(BufferedBackend backend, long revision, long compactedRevision) {
        var times = new RevisionTimes(backend, revision, compactedRevision);
        backend.forEach(TimeTravelExtension.BUCKET, (key, value) -> times.chunks.add(Chunk.decode(key, value)));
        if (!times.chunks.isEmpty() && times.chunks.getLast().lastRevision() != revision) times.trim(Long.MAX_VALUE);
        return times;
    }

    @Override
    public void onApplied(State state, InternalRaftRequest entry) {
        var store = state.store();
        record(entry.getUnixMillis(), appliedRevision, store.revision());
        appliedRevision = store.revision();
        if (store.compactedRevision() == trimmedRevision) return;
        trimmedRevision = store.compactedRevision();
        trim(trimmedRevision);
    }

    /**
     * Records that a command took the store from one revision to the same or a later one. The map begins with the first
     * command that has a time.
     *
     * @param unixMillis 0 or less if the command has no time; it then counts as part of the previous one
     */
    synchronized void record(long unixMillis, long beforeRevision, long afterRevision) {
        if (chunks.isEmpty()) {
            if (unixMillis <= 0) return;
            append(beforeRevision, new TimeSpan(unixMillis, unixMillis, beforeRevision));
        }
        if (afterRevision == beforeRevision) return;
        var spans = chunks.getLast().spans;
        var last = spans.getLast();
        var span = new TimeSpan(unixMillis, unixMillis, afterRevision);
        dirty = true;
        if (unixMillis <= 0 || unixMillis == last.lastMillis()) spans.set(spans.size() - 1, last.upTo(afterRevision));
        else if (spans.size() < CHUNK_SPANS) spans.add(span);
        else append(beforeRevision, span);
    }

    private void append(long afterRevision, TimeSpan span) {
        beforeFlush();
        chunks.add(new Chunk(afterRevision, 0, new ArrayList<>(List.of(span))));
        dirty = true;
        for (int level = 0, end = chunks.size(); ; level++) {
            int oldest = end;
            while (oldest > 0 && chunks.get(oldest - 1).level == level) oldest--;
            if (end - oldest <= CHUNKS_PER_LEVEL) return;
            merge(oldest, Math.min(level + 1, LEVELS - 1));
            end = oldest + 1;
        }
    }

    /** Replaces a chunk and the next one with one chunk of this level. */
    private void merge(int at, int level) {
        var older = chunks.get(at);
        var newer = chunks.remove(at + 1);
        var spans = new ArrayList<>(older.spans);
        spans.addAll(newer.spans);
        var merged = new Chunk(older.afterRevision, level, TimeSpan.thinned(spans, CHUNK_SPANS));
        chunks.set(at, merged);
        backend.delete(TimeTravelExtension.BUCKET, newer.key());
        backend.put(TimeTravelExtension.BUCKET, merged.key(), merged.encode());
    }

    /** Removes the chunks that have only compacted revisions. */
    synchronized void trim(long compactedRevision) {
        while (!chunks.isEmpty() && chunks.getFirst().lastRevision() < compactedRevision) {
            backend.delete(TimeTravelExtension.BUCKET, chunks.removeFirst().key());
        }
    }

    @Override
    public synchronized void beforeFlush() {
        if (!dirty) return;
        backend.put(
                TimeTravelExtension.BUCKET,
                chunks.getLast().key(),
                chunks.getLast().encode());
        dirty = false;
    }

    /** Returns a copy of the map, in order of revision. */
    synchronized List<TimeSpan> spans() {
        var all = new ArrayList<TimeSpan>(chunks.size() * CHUNK_SPANS);
        for (var chunk : chunks) all.addAll(chunk.spans);
        return all;
    }

    /** Returns the time by which a revision was written, or 0 if it is unknown. */
    long millisOf(long revision) {
        return spanOf(revision).lastMillis();
    }

    /** Returns the period in which a revision was written. Its times are 0 if they are unknown. */
    synchronized TimeSpan spanOf(long revision) {
        for (var chunk : chunks.reversed()) {
            if (revision <= chunk.afterRevision) continue;
            for (var span : chunk.spans) {
                if (revision <= span.revision()) return span;
            }
            break;
        }
        return new TimeSpan(0, 0, revision);
    }

    static RevisionTimes of(State state) {
        return state.table(RevisionTimes.class);
    }
}
