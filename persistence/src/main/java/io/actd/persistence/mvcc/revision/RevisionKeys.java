package io.actd.persistence.mvcc.revision;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * Encodes the keys of bucket {@code key}: {@code main '_' sub} as 8-byte big-endian numbers, with a trailing {@code t}
 * for a tombstone (spec FM-65).
 */
public final class RevisionKeys {
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);
    private static final int SUB_OFFSET = 9;
    public static final int PUT_LENGTH = 17;
    public static final int TOMBSTONE_LENGTH = PUT_LENGTH + 1;

    private RevisionKeys() {}

    /** Returns the key of the record of a put. */
    public static byte[] put(long main, int sub) {
        return fill(new byte[PUT_LENGTH], main, sub);
    }

    /** Returns the key of the record of a deletion. */
    public static byte[] tombstone(long main, int sub) {
        var key = fill(new byte[TOMBSTONE_LENGTH], main, sub);
        key[PUT_LENGTH] = 't';
        return key;
    }

    /** Returns the smallest possible key of a main revision. */
    public static byte[] start(long main) {
        return put(main, 0);
    }

    private static byte[] fill(byte[] key, long main, int sub) {
        LONG.set(key, 0, main);
        key[SUB_OFFSET - 1] = '_';
        LONG.set(key, SUB_OFFSET, (long) sub);
        return key;
    }

    /** Returns whether a key is well-formed, which the methods that decode it assume. */
    public static boolean isValid(byte[] key) {
        if (key.length != (isTombstone(key) ? TOMBSTONE_LENGTH : PUT_LENGTH)) return false;
        long sub = (long) LONG.get(key, SUB_OFFSET);
        return main(key) >= 0 && key[SUB_OFFSET - 1] == '_' && sub >= 0 && sub <= Integer.MAX_VALUE;
    }

    /** Returns the main revision of a key. */
    public static long main(byte[] key) {
        return (long) LONG.get(key, 0);
    }

    /** Returns the sub revision of a key, which is the place of its change within the main revision. */
    public static int sub(byte[] key) {
        return Math.toIntExact((long) LONG.get(key, SUB_OFFSET));
    }

    /** Returns whether a key belongs to a deletion. */
    public static boolean isTombstone(byte[] key) {
        return key.length > PUT_LENGTH && key[PUT_LENGTH] == 't';
    }
}
