package io.actd.persistence.mvcc;

import java.util.concurrent.atomic.LongAdder;

/** Counts reads and writes since the store was loaded, as etcd does (spec operations.md §8.2). Thread-safe. */
public final class OperationCounters {
    private final LongAdder ranges = new LongAdder();
    private final LongAdder puts = new LongAdder();
    private final LongAdder deletes = new LongAdder();
    private final LongAdder txns = new LongAdder();
    private final LongAdder putBytes = new LongAdder();

    /** Returns the number of ranges read, including compares and previous key-values. */
    public long ranges() {
        return ranges.sum();
    }

    /** Returns the number of puts, including those in txns. */
    public long puts() {
        return puts.sum();
    }

    /** Returns the number of delete operations, whether or not they deleted anything. */
    public long deletes() {
        return deletes.sum();
    }

    /** Returns the number of reads and writes that had more than one operation. */
    public long txns() {
        return txns.sum();
    }

    /** Returns the total size of the keys and values that were put. */
    public long putBytes() {
        return putBytes.sum();
    }

    /** Adds the counts of the store that this one replaces. */
    public void addAll(OperationCounters before) {
        ranges.add(before.ranges());
        puts.add(before.puts());
        deletes.add(before.deletes());
        txns.add(before.txns());
        putBytes.add(before.putBytes());
    }

    /** Counts a read-only request with the given number of ranges. */
    public void recordRead(int rangesRead) {
        recordTxn(rangesRead, 0, 0, 0);
    }

    void recordTxn(int rangesRead, int putsDone, int deletesDone, long bytesPut) {
        if (rangesRead > 0) ranges.add(rangesRead);
        if (putsDone > 0) puts.add(putsDone);
        if (deletesDone > 0) deletes.add(deletesDone);
        if (bytesPut > 0) putBytes.add(bytesPut);
        if (rangesRead + putsDone + deletesDone > 1) txns.increment();
    }
}
