package io.actd.protocol;

/**
 * The IDs that a standby puts in place of a member ID into the alarm CORRUPT, with which it fences its source. They
 * have a mark in their upper 16 bits, by which a source that is actd tells a fence from other alarms.
 */
public final class FenceIds {
    private static final long MARK = 0xfe7c;
    private static final int MARK_SHIFT = 48;

    private FenceIds() {}

    /** Returns the fence ID whose lower 48 bits are the upper ones of the standby's incarnation ID. */
    public static long of(long incarnationId) {
        return (MARK << MARK_SHIFT) | (incarnationId >>> (Long.SIZE - MARK_SHIFT));
    }

    /** Returns whether the member ID of an alarm has the form of a fence. A real member may have such an ID too. */
    public static boolean isFence(long alarmId) {
        return alarmId >>> MARK_SHIFT == MARK;
    }
}
