package io.actd.statemachine.snapshot;

import io.actd.raft.Membership;
import io.actd.raft.SnapshotMetadata;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The header that precedes the records of a snapshot.
 *
 * @param metadata the store's last applied entry and membership
 */
record SnapshotHeader(long incarnationId, SnapshotMetadata metadata) {
    static final byte VERSION = 1;

    private static final byte[] MAGIC = "actdcopy".getBytes(StandardCharsets.US_ASCII);
    private static final int FIXED_BYTES = MAGIC.length + 1 + 3 * Long.BYTES;
    private static final int MAX_IDS = 10_000;

    byte[] encode() {
        var membership = metadata.membership();
        int ids = membership.voters().size() + membership.learners().size();
        var to = ByteBuffer.allocate(FIXED_BYTES + 2 * Integer.BYTES + ids * Long.BYTES);
        to.put(MAGIC)
                .put(VERSION)
                .putLong(incarnationId)
                .putLong(metadata.index())
                .putLong(metadata.term());
        putIds(to, membership.voters());
        putIds(to, membership.learners());
        return to.array();
    }

    /** Decodes a header and advances the position past it. Returns null if more bytes are needed. */
    static @Nullable SnapshotHeader decode(ByteBuffer from) {
        var in = from.duplicate();
        if (in.remaining() < FIXED_BYTES) return null;
        var magic = new byte[MAGIC.length];
        in.get(magic);
        if (!Arrays.equals(magic, MAGIC)) throw new CorruptSnapshotException("not a snapshot: wrong magic bytes");
        byte version = in.get();
        if (version != VERSION) throw new CorruptSnapshotException("unsupported snapshot version " + version);
        long incarnationId = in.getLong();
        long index = in.getLong();
        long term = in.getLong();
        var voters = ids(in);
        var learners = voters == null ? null : ids(in);
        if (voters == null || learners == null) return null;
        if (!Collections.disjoint(voters, learners)) {
            throw new CorruptSnapshotException("a member is voter and learner");
        }
        from.position(in.position());
        return new SnapshotHeader(incarnationId, new SnapshotMetadata(index, term, Membership.of(voters, learners)));
    }

    private static void putIds(ByteBuffer to, Set<Long> ids) {
        to.putInt(ids.size());
        ids.forEach(to::putLong);
    }

    private static @Nullable Set<Long> ids(ByteBuffer in) {
        if (in.remaining() < Integer.BYTES) return null;
        int count = in.getInt();
        if (count < 0 || count > MAX_IDS) throw new CorruptSnapshotException(count + " members");
        if (in.remaining() < count * Long.BYTES) return null;
        var ids = new TreeSet<Long>();
        for (int i = 0; i < count; i++) ids.add(in.getLong());
        return ids;
    }
}
