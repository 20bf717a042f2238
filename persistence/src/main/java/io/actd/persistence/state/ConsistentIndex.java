package io.actd.persistence.state;

import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.BufferedBackend;
import io.actd.persistence.backend.RecordCodec;

/** The index and term of the last applied entry, which every flush writes to bucket meta (spec FM-68). */
final class ConsistentIndex {
    static final byte[] CONSISTENT_INDEX = RecordCodec.utf8("consistent_index");
    static final byte[] TERM = RecordCodec.utf8("term");

    /** [persistent] index of the last applied entry, monotonic; written last, so a reader that sees it sees the effects. */
    private volatile long index;
    /** [persistent] its term. */
    private volatile long term;

    /** [volatile] the index in the last flush batch; writer thread only. */
    private long flushedIndex;

    static ConsistentIndex load(BufferedBackend backend) {
        var loaded = new ConsistentIndex();
        var index = backend.get(Bucket.META, CONSISTENT_INDEX);
        var term = backend.get(Bucket.META, TERM);
        if (term != null) loaded.term = RecordCodec.uint64(term);
        if (index != null) loaded.index = RecordCodec.uint64(index);
        loaded.flushedIndex = loaded.index;
        return loaded;
    }

    long index() {
        return index;
    }

    long term() {
        return term;
    }

    void advanceTo(long newIndex, long newTerm) {
        term = newTerm;
        index = newIndex;
    }

    /**
     * Buffers the index and term after everything applied so far. Returns false if nothing was applied since the last
     * call.
     */
    boolean writeIfAdvanced(BufferedBackend backend) {
        if (index == flushedIndex) return false;
        backend.put(Bucket.META, CONSISTENT_INDEX, RecordCodec.uint64(index));
        backend.put(Bucket.META, TERM, RecordCodec.uint64(term));
        flushedIndex = index;
        return true;
    }
}
