package io.actd.persistence.mvcc;

import com.google.common.collect.Maps;
import java.util.EnumSet;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;

/** Counts reads and writes since the store was loaded, as etcd does (spec operations.md §8.2). Thread-safe. */
public final class OperationCounters {
    /** What is counted. */
    public enum Count {
        /** Ranges read, including compares and previous key-values. */
        RANGES,
        /** Puts, including those in txns. */
        PUTS,
        /** Delete operations, whether or not they deleted anything. */
        DELETES,
        /** Reads and writes that had more than one operation. */
        TXNS,
        /** The total size of the keys and values that were put. */
        PUT_BYTES
    }

    private final Map<Count, LongAdder> counts = Maps.toMap(EnumSet.allOf(Count.class), count -> new LongAdder());

    /** Returns the current value of a count. */
    public long get(Count count) {
        return Objects.requireNonNull(counts.get(count)).sum();
    }

    private void add(Count count, long amount) {
        if (amount > 0) Objects.requireNonNull(counts.get(count)).add(amount);
    }

    /** Adds the counts of the store that this one replaces. */
    public void addAll(OperationCounters before) {
        for (var count : Count.values()) add(count, before.get(count));
    }

    /** Counts a read-only request with the given number of ranges. */
    public void recordRead(int rangesRead) {
        recordTxn(rangesRead, 0, 0, 0);
    }

    void recordTxn(int rangesRead, int putsDone, int deletesDone, long bytesPut) {
        add(Count.RANGES, rangesRead);
        add(Count.PUTS, putsDone);
        add(Count.DELETES, deletesDone);
        add(Count.PUT_BYTES, bytesPut);
        if (rangesRead + putsDone + deletesDone > 1) add(Count.TXNS, 1);
    }
}
