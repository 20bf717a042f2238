package io.actd.persistence.mvcc;

import java.util.Arrays;

/** The revisions and lengths of the records that a read needs, in the order of its result. */
final class RangeSelection {
    private long[] mains = new long[1];
    private int[] subs = new int[1];
    private int[] lengths = new int[1];
    private int size;
    private long bytes;

    /** Adds the change at this position of a key's history. */
    void add(KeyHistory history, int at) {
        add(history.main(at), history.sub(at), history.recordBytes(at));
    }

    void add(long main, int sub, int recordBytes) {
        if (size == mains.length) {
            mains = Arrays.copyOf(mains, 2 * size);
            subs = Arrays.copyOf(subs, 2 * size);
            lengths = Arrays.copyOf(lengths, 2 * size);
        }
        mains[size] = main;
        subs[size] = sub;
        lengths[size] = recordBytes;
        size++;
        bytes += recordBytes;
    }

    /** Returns the length of all records. */
    long bytes() {
        return bytes;
    }

    int recordBytes(int at) {
        return lengths[at];
    }

    int size() {
        return size;
    }

    long main(int at) {
        return mains[at];
    }

    int sub(int at) {
        return subs[at];
    }
}
