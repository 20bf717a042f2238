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

    public static byte[] put(long main, int sub) {
        return fill(new byte[PUT_LENGTH], main, sub);
    }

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

    public static boolean isValid(byte[] key) {
        if (key.length != (isTombstone(key) ? TOMBSTONE_LENGTH : PUT_LENGTH)) return false;
        long sub = (long) LONG.get(key, SUB_OFFSET);
        return main(key) >= 0 && key[SUB_OFFSET - 1] == '_' && sub >= 0 && sub <= Integer.MAX_VALUE;
    }

    public static long main(byte[] key) {
        return (long) LONG.get(key, 0);
    }

    public static int sub(byte[] key) {
        return Math.toIntExact((long) LONG.get(key, SUB_OFFSET));
    }

    public static boolean isTombstone(byte[] key) {
        return key.length > PUT_LENGTH && key[PUT_LENGTH] == 't';
    }
}
