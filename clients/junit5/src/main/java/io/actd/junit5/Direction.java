package io.actd.junit5;

/** The data that a fault of a link affects, as the first of its two ends sees it. */
public enum Direction {
    /** What the first end sends to the second. */
    SEND,
    /** What the first end receives from the second. */
    RECEIVE,
    /** All data between the two. */
    BOTH
}
