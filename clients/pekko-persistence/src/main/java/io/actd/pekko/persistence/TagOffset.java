package io.actd.pekko.persistence;

/**
 * The offset of a tagged event: its revision, followed by six decimal digits for its position in that revision. The
 * revision alone is not enough: a reader that stops after the first event of a {@code persistAll} would either skip the
 * others or see the first one again.
 */
final class TagOffset {
    static final int POSITIONS_PER_REVISION = 1_000_000;

    private TagOffset() {}

    static long of(long revision, int position) {
        return Math.multiplyExact(revision, POSITIONS_PER_REVISION) + position;
    }

    static long revision(long offset) {
        return offset / POSITIONS_PER_REVISION;
    }
}
