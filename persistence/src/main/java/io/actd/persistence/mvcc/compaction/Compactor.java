package io.actd.persistence.mvcc.compaction;

import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.mvcc.checkpoint.IndexCheckpoint;
import io.actd.persistence.mvcc.checkpoint.LoadedStore;
import io.actd.persistence.mvcc.index.KeyIndex;
import io.actd.persistence.mvcc.read.OpenReads;
import io.actd.persistence.mvcc.revision.RevisionJumps;
import io.actd.persistence.mvcc.revision.RevisionKeys;
import io.actd.persistence.mvcc.revision.RevisionRecords;
import io.actd.persistence.mvcc.space.StoreSpace;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Queues the accepted compactions until their records are deleted, and retains the hashes of recently finished ones
 * (spec FM-76). It also starts other hashes, because they depend on the records that compactions have left.
 * Thread-safe.
 */
public final class Compactor {
    private static final int MAX_RETAINED_HASHES = 10;
    static final int MAX_PENDING = 100;

    // The compactions and hashes of this package work on these.
    final BufferedBackend backend;
    final Environment environment;
    final KeyIndex index;
    /** The revision of the {@link RevisionRecords#retainPlaceholder retained placeholder}, or -1. */
    public volatile long placeholderRevision;

    /** [persistent] The end of each has a placeholder. */
    private volatile RevisionJumps jumps;

    final StoreSpace space;
    final IndexCheckpoint checkpoint;
    final OpenReads openReads;
    private final Deque<PhysicalCompaction> pending = new ArrayDeque<>();
    private final Deque<HashResult> hashes = new ArrayDeque<>();

    private volatile long compactedRevision;
    /** The revision of the last compaction that has deleted all its records, or -1. */
    volatile long finishedRevision;

    /** Queues the compaction that an earlier process has left unfinished, if there is one. */
    public Compactor(LoadedStore loaded, StoreSpace space, IndexCheckpoint checkpoint, OpenReads openReads) {
        this.backend = loaded.backend();
        this.environment = loaded.environment();
        this.index = loaded.index();
        this.placeholderRevision = loaded.placeholderRevision();
        this.jumps = RevisionJumps.decode(backend.get(Bucket.META, RevisionJumps.RECORD));
        this.space = space;
        this.checkpoint = checkpoint;
        this.openReads = openReads;
        this.finishedRevision = loaded.finishedCompaction();
        this.compactedRevision = Math.max(finishedRevision, loaded.scheduledCompaction());
        if (compactedRevision > finishedRevision) {
            pending.add(new PhysicalCompaction(this, compactedRevision, finishedRevision, false, loaded.compacted()));
        }
    }

    /** Returns the revision of the last accepted compaction, or -1. It advances before anything is deleted. */
    public long compactedRevision() {
        return compactedRevision;
    }

    /** Returns the jumps of the revision. */
    public RevisionJumps jumps() {
        return jumps;
    }

    /** Records a jump, and retains the placeholder at its end. Writer thread only. */
    public void addJump(long from, long to) {
        // The placeholder of --bump-revision is listed as a jump that skips nothing, for hashes of earlier revisions.
        boolean isUnlisted = placeholderRevision > jumps.lastEndUpTo(from);
        var earlier = isUnlisted ? jumps.plus(placeholderRevision - 1, placeholderRevision) : jumps;
        jumps = earlier.plus(from, to);
        placeholderRevision = to;
        backend.put(Bucket.META, RevisionJumps.RECORD, jumps.encode());
        RevisionRecords.retainPlaceholder(RevisionKeys.start(to), backend::put);
    }

    /** Accepts a compaction that the store has checked. Writer thread only. */
    public void schedule(long revision) {
        long previous = compactedRevision;
        backend.put(Bucket.META, RevisionRecords.SCHEDULED, RevisionKeys.start(revision));
        compactedRevision = revision;
        synchronized (this) {
            // Each compaction subsumes the earlier ones, so a full queue can drop one. The hash is then unknown.
            boolean full = pending.size() >= MAX_PENDING;
            if (full) pending.removeLast();
            pending.addLast(new PhysicalCompaction(this, revision, previous, !full, null));
        }
    }

    /**
     * Returns the oldest pending compaction if its scheduling record is flushed, and thus every record that it may
     * delete. Call it again after each flush and each finished run. Steps block, and must run on one thread at a time.
     */
    public @Nullable PhysicalCompaction nextRunnable() {
        PhysicalCompaction oldest;
        synchronized (this) {
            oldest = pending.peekFirst();
        }
        if (oldest == null) return null;
        try (var flushed = backend.flushedView()) {
            long scheduled = RevisionRecords.decodeRevision(flushed.get(Bucket.META, RevisionRecords.SCHEDULED));
            return scheduled < oldest.revision() ? null : oldest;
        }
    }

    /** Removes a finished compaction and retains its hash, unless that is null. */
    synchronized void onFinished(PhysicalCompaction compaction, @Nullable HashResult hash) {
        pending.remove(compaction);
        if (hash == null) return;
        hashes.addLast(hash);
        if (hashes.size() > MAX_RETAINED_HASHES) hashes.removeFirst();
    }

    /** Returns the hash of the last finished compaction, or empty if there was none since the store was opened. */
    public synchronized Optional<HashResult> lastHash() {
        return Optional.ofNullable(hashes.peekLast());
    }

    /** Returns the hash computed by the compaction at this revision, if it is a recent one. */
    public synchronized Optional<HashResult> hashAt(long revision) {
        return hashes.stream().filter(h -> h.hashRevision() == revision).findFirst();
    }

    /**
     * Returns an incremental form of HashKV. It is the hash that the store has once it is compacted at
     * {@code compacted}, and is only valid if the {@link #compactedRevision} does not exceed that until it is finished.
     *
     * @param atRevision not above the store's revision
     */
    public IncrementalHash incrementalHash(long atRevision, long compacted) {
        return new IncrementalHash(this, atRevision, compacted);
    }

    /** Returns whether etcd's index would have no key at this revision, which changes the records that it hashes. */
    boolean hasNoKeyAt(long atRevision) {
        return placeholderAt(atRevision) < 0 && index.all().count(atRevision) == 0;
    }

    /** Returns whether a record is a placeholder that a later one has replaced by this revision. */
    boolean isObsoletePlaceholder(byte[] recordKey, int valueBytes, long atRevision) {
        return valueBytes == 0 && RevisionKeys.main(recordKey) != placeholderAt(atRevision);
    }

    /** A later jump must not change the result, because the members apply it at different times. */
    private long placeholderAt(long atRevision) {
        long newest = placeholderRevision;
        return newest <= atRevision || jumps.all().isEmpty() ? newest : jumps.lastEndUpTo(atRevision);
    }
}
