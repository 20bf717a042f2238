package io.actd.persistence.mvcc;

import java.util.Arrays;

/** The revisions of the records that a read needs, in the order of its result. */
final class RangeSelection {
    private long[] mains = new long[16];
    private int[] subs = new int[16];
    private int size;

    void add(long main, int sub) {
        if (size == mains.length) {
            mains = Arrays.copyOf(mains, 2 * size);
            subs = Arrays.copyOf(subs, 2 * size);
        }
        mains[size] = main;
        subs[size] = sub;
        size++;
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
