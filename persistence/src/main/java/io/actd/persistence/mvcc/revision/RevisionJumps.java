package io.actd.persistence.mvcc.revision;

import io.actd.persistence.backend.RecordCodec;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The places where a store's revision has jumped after a recovery, oldest first.
 *
 * <p>A jump from 5 to 1000 leaves a placeholder record at 1000, which is a revision like any other and has the keys of
 * revision 5. The revisions 6 to 999 are <i>lost</i>: clients may have seen them before the recovery, with changes that
 * the store does not have. They count as compacted, although the history up to 5 stays readable.
 */
public record RevisionJumps(List<Jump> all) {
    /** The record of bucket {@code meta} with both revisions of each jump, as 8-byte big-endian numbers. */
    public static final byte[] RECORD = RecordCodec.utf8("revisionJumps");

    public static final RevisionJumps NONE = new RevisionJumps(List.of());

    private static final int JUMP_BYTES = 2 * Long.BYTES;

    /** The revisions between these two are lost. */
    public record Jump(long from, long to) {}

    public RevisionJumps {
        all = List.copyOf(all);
    }

    /** Returns whether {@link #decode} accepts a value. */
    static boolean isValid(byte[] record) {
        if (record.length % JUMP_BYTES != 0) return false;
        long previous = 0;
        for (var jump : decode(record).all) {
            if (jump.from < previous || jump.to <= jump.from) return false;
            previous = jump.to;
        }
        return true;
    }

    /** Decodes the value of {@link #RECORD}, which is null in a store without jumps. */
    public static RevisionJumps decode(byte @Nullable [] record) {
        if (record == null) return NONE;
        var jumps = new ArrayList<Jump>();
        for (var in = ByteBuffer.wrap(record); in.hasRemaining(); ) jumps.add(new Jump(in.getLong(), in.getLong()));
        return new RevisionJumps(jumps);
    }

    /** Returns the value of {@link #RECORD}. */
    public byte[] encode() {
        var out = ByteBuffer.allocate(all.size() * JUMP_BYTES);
        for (var jump : all) out.putLong(jump.from).putLong(jump.to);
        return out.array();
    }

    /** Returns these jumps and a later one. */
    public RevisionJumps plus(long from, long to) {
        return new RevisionJumps(
                Stream.concat(all.stream(), Stream.of(new Jump(from, to))).toList());
    }

    /** Returns whether a jump has skipped this revision. */
    public boolean isLost(long revision) {
        return ceiling(revision) != revision;
    }

    /** Returns the end of the jump that has skipped a revision, or the revision itself if it is not lost. */
    public long ceiling(long revision) {
        for (int i = all.size() - 1; i >= 0 && revision < all.get(i).to; i--) {
            if (revision > all.get(i).from) return all.get(i).to;
        }
        return revision;
    }

    /** Counts back from a revision that is not lost, and does not count the lost ones. The result may be negative. */
    public long minus(long revision, long count) {
        long result = revision - count;
        for (var jump : all.reversed()) {
            if (jump.to <= revision && result < jump.to) result -= jump.to - jump.from - 1;
        }
        return result;
    }

    /** Returns the end of the last jump at or below a revision, or -1 if there is none. */
    public long lastEndUpTo(long revision) {
        for (var jump : all.reversed()) {
            if (jump.to <= revision) return jump.to;
        }
        return -1;
    }
}
