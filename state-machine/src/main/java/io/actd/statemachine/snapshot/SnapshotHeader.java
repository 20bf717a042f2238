package io.actd.statemachine.snapshot;

import io.actd.raft.SnapshotMetadata;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Set;

/**
 * The header that precedes the records of a snapshot. Equal headers have equal bytes, because a membership is sorted.
 *
 * @param metadata the store's last applied entry and membership
 */
record SnapshotHeader(long incarnationId, SnapshotMetadata metadata) {
    static final byte VERSION = 1;

    private static final byte[] MAGIC = "actdcopy".getBytes(StandardCharsets.US_ASCII);
    private static final int FIXED_BYTES = MAGIC.length + 1 + 3 * Long.BYTES;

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

    private static void putIds(ByteBuffer to, Set<Long> ids) {
        to.putInt(ids.size());
        ids.forEach(to::putLong);
    }
}
