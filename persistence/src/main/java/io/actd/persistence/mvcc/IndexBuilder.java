package io.actd.persistence.mvcc;

import static io.actd.persistence.mvcc.KeyHistory.putVarint;
import static io.actd.persistence.mvcc.KeyHistory.readVarint;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * Builds a {@link KeyIndex} by merge sort. Changes are sorted in small batches and kept as packed runs. The runs are
 * merged at the end, so each leaf is built only once, whatever the order of the keys.
 *
 * <p>Each run repeats the keys, so the runs can be far larger than the index. Once they reach their limit, the index is
 * built and the remaining changes are inserted one by one. That is slower, but needs no more memory than the member
 * that wrote them did.
 */
final class IndexBuilder {
    private static final int BATCH_BYTES = 512 << 10;
    private static final int CHANGE_BYTES = 80;
    private static final int CHUNK_BYTES = 16 << 10;

    /**
     * A stored revision of a key.
     *
     * @param recordBytes 0 for a deletion
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Change(byte[] key, long main, int sub, int recordBytes, int liveBytes, long createRevision, long version) {
        private KeyHistory applyTo(@Nullable KeyHistory existing) {
            if (recordBytes == 0) return Objects.requireNonNull(existing).deleted(main, sub);
            return existing == null
                    ? KeyHistory.loaded(main, sub, recordBytes, liveBytes, createRevision, version)
                    : existing.putLoaded(main, sub, recordBytes, liveBytes, createRevision, version);
        }

        private int compare(Change other) {
            int byKey = Arrays.compareUnsigned(key, other.key);
            return byKey != 0
                    ? byKey
                    : main != other.main ? Long.compare(main, other.main) : Integer.compare(sub, other.sub);
        }
    }

    private final List<Change> batch = new ArrayList<>();
    private final PriorityQueue<Run> runs = new PriorityQueue<>((one, other) -> one.current.compare(other.current));
    private int batchBytes;
    private long runBytes;
    private final long maxRunBytes;
    private @Nullable KeyIndex built;

    private final List<LeafEntries> leaves = new ArrayList<>();
    private final byte[][] keys = new byte[KeyNode.MAX_FANOUT][];
    private final KeyHistory[] histories = new KeyHistory[KeyNode.MAX_FANOUT];
    private int leafSize;

    IndexBuilder(long maxRunBytes) {
        this.maxRunBytes = maxRunBytes;
    }

    /** Adds a change. Changes must arrive in revision order. A deletion whose put is compacted is skipped. */
    void add(Change change) {
        if (built != null) {
            if (change.recordBytes > 0 || built.get(change.key) != null) built.change(change.key, change::applyTo);
            return;
        }
        batch.add(change);
        batchBytes += CHANGE_BYTES + change.key.length;
        if (batchBytes < BATCH_BYTES) return;
        flushBatch();
        if (runBytes >= maxRunBytes) built = build();
    }

    KeyIndex build() {
        if (built != null) return built;
        flushBatch();
        while (!runs.isEmpty()) mergeFrom(runs.remove());
        if (leafSize == 0) return new KeyIndex(KeyNode.Leaf.EMPTY);
        finishLeaf();
        var root = KeyNode.build(leaves);
        leaves.clear();
        return new KeyIndex(root);
    }

    private void flushBatch() {
        batch.sort(Change::compare);
        var run = new Run();
        batch.forEach(run::write);
        batch.clear();
        batchBytes = 0;
        for (var chunk : run.chunks) runBytes += chunk.flip().capacity();
        runBytes += run.current.key.length;
        if (run.next()) runs.add(run);
    }

    private void mergeFrom(Run run) {
        var nextRun = runs.peek();
        do {
            addToLeaf(run.current);
            if (!run.next()) return;
        } while (nextRun == null || run.current.compare(nextRun.current) < 0);
        runs.add(run);
    }

    private void addToLeaf(Change change) {
        if (leafSize > 0 && Arrays.equals(keys[leafSize - 1], change.key)) {
            histories[leafSize - 1] = change.applyTo(histories[leafSize - 1]);
            return;
        }
        if (change.recordBytes == 0) return;
        if (leafSize == KeyNode.MAX_FANOUT) finishLeaf();
        keys[leafSize] = change.key;
        histories[leafSize++] = change.applyTo(null);
    }

    private void finishLeaf() {
        leaves.add(LeafEntries.of(keys, histories, leafSize));
        leafSize = 0;
    }

    /** Sorted changes with prefix-compressed keys. Reading a run frees its memory. */
    private static final class Run {
        private static final int MAX_VARINTS_BYTES = 80;

        final Deque<ByteBuffer> chunks = new ArrayDeque<>();
        /** The change that was last written or read. */
        Change current = new Change(new byte[0], 0, 0, 0, 0, 0, 0);

        void write(Change change) {
            int different = Arrays.mismatch(current.key, change.key);
            int shared = different < 0 ? change.key.length : different;
            int own = change.key.length - shared;
            if (chunks.isEmpty() || chunks.getLast().remaining() < MAX_VARINTS_BYTES + own)
                chunks.add(ByteBuffer.allocate(CHUNK_BYTES + own));
            var out = chunks.getLast();
            putVarint(out, shared);
            putVarint(out, own);
            out.put(change.key, shared, own);
            putVarint(out, change.main);
            putVarint(out, change.sub);
            putVarint(out, change.recordBytes);
            putVarint(out, change.liveBytes);
            putVarint(out, change.createRevision);
            putVarint(out, change.version);
            current = change;
        }

        boolean next() {
            var in = chunks.peek();
            if (in == null) return false;
            int shared = (int) readVarint(in);
            var key = Arrays.copyOf(current.key, shared + (int) readVarint(in));
            in.get(key, shared, key.length - shared);
            current = new Change(
                    key,
                    readVarint(in),
                    (int) readVarint(in),
                    (int) readVarint(in),
                    (int) readVarint(in),
                    readVarint(in),
                    readVarint(in));
            if (!in.hasRemaining()) chunks.remove();
            return true;
        }
    }
}
