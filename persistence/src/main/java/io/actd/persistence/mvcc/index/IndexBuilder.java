package io.actd.persistence.mvcc.index;

import com.google.common.collect.Iterators;
import io.actd.persistence.mvcc.revision.KeyChange;
import io.actd.persistence.mvcc.revision.KeyChange.RunReader;
import io.actd.persistence.mvcc.revision.KeyChange.RunWriter;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * Builds a {@link KeyIndex} by merge sort. Changes are sorted in small batches and kept as packed runs. The runs are
 * merged at the end, so each leaf is built only once, whatever the order of the keys. The runs of a checkpoint are
 * sorted already.
 *
 * <p>Each run repeats the keys, so the runs can be far larger than the index. Once they reach their limit, the index is
 * built and the remaining changes are inserted one by one. That is slower, but needs no more memory than the member
 * that wrote them did.
 */
public final class IndexBuilder {
    private static final int BATCH_BYTES = 512 << 10;
    private static final int CHANGE_BYTES = 80;

    private final List<KeyChange> batch = new ArrayList<>();
    private final PriorityQueue<RunReader> runs =
            new PriorityQueue<>((one, other) -> one.current.compare(other.current));
    private int batchBytes;
    private long runBytes;
    private final long maxRunBytes;
    private @Nullable KeyIndex built;

    private final List<LeafEntries> leaves = new ArrayList<>();
    private final byte[][] keys = new byte[KeyNode.MAX_FANOUT][];
    private final KeyHistory[] histories = new KeyHistory[KeyNode.MAX_FANOUT];
    private int leafSize;
    private long leafBytes;

    /** The size of {@link #keys}, which matters if they are long. */
    private long pendingKeyBytes;

    public IndexBuilder(long maxRunBytes) {
        this.maxRunBytes = maxRunBytes;
    }

    /** Adds a change. Changes must arrive in revision order. A deletion whose put is compacted is skipped. */
    public void add(KeyChange change) {
        if (built != null) {
            built.add(change);
            return;
        }
        batch.add(change);
        batchBytes += CHANGE_BYTES + change.key().length;
        if (batchBytes < BATCH_BYTES) return;
        flushBatch();
        if (runBytes >= maxRunBytes) build();
    }

    /** Adds the chunks of a sorted run. It must be called before the index is built. */
    public void addRun(Iterator<ByteBuffer> chunks) {
        var run = new RunReader(chunks);
        if (!run.next()) return;
        runBytes += run.current.key().length;
        runs.add(run);
    }

    /** Estimates the heap of the part of the index that is built. */
    public long heapBytes() {
        return built == null ? leafBytes + pendingKeyBytes : built.heapBytes();
    }

    public KeyIndex build() {
        return build((key, history) -> history);
    }

    /**
     * Merges the runs, unless that is done already. Each key passes through {@code filter} once its history is
     * complete.
     */
    public KeyIndex build(KeyHistory.Update filter) {
        if (built != null) return built;
        flushBatch();
        byte[] key = null;
        KeyHistory history = null;
        for (var run = runs.poll(); run != null; run = advance(run)) {
            if (!Arrays.equals(key, run.current.key())) {
                if (key != null && history != null) addToLeaf(key, filter.apply(key, history));
                key = run.current.key();
                history = null;
            }
            history = KeyHistory.with(run.current, history);
        }
        if (key != null && history != null) addToLeaf(key, filter.apply(key, history));
        if (leafSize > 0) finishLeaf();
        built = new KeyIndex(leaves.isEmpty() ? KeyNode.Leaf.EMPTY : KeyNode.build(leaves));
        leaves.clear();
        return built;
    }

    /** Returns the run with the next change. That is often the same run, which then bypasses the queue. */
    private @Nullable RunReader advance(RunReader run) {
        if (!run.next()) return runs.poll();
        var other = runs.peek();
        if (other == null || run.current.compare(other.current) < 0) return run;
        runs.remove();
        runs.add(run);
        return other;
    }

    private void flushBatch() {
        batch.sort(KeyChange::compare);
        var chunks = new ArrayDeque<ByteBuffer>();
        var run = new RunWriter(chunks::add);
        batch.forEach(run::write);
        run.flush();
        batch.clear();
        batchBytes = 0;
        for (var chunk : chunks) runBytes += chunk.capacity();
        addRun(Iterators.consumingIterator(chunks.iterator()));
    }

    private void addToLeaf(byte[] key, @Nullable KeyHistory history) {
        if (history == null) return;
        if (leafSize == KeyNode.MAX_FANOUT) finishLeaf();
        keys[leafSize] = key;
        pendingKeyBytes += key.length;
        histories[leafSize++] = history;
    }

    private void finishLeaf() {
        leaves.add(LeafEntries.of(keys, histories, leafSize));
        leafBytes += leaves.getLast().heapBytes();
        leafSize = 0;
        pendingKeyBytes = 0;
    }
}
