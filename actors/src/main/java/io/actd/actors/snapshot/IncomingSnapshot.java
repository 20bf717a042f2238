package io.actd.actors.snapshot;

import io.actd.actors.peer.PeerMessage.SnapshotChunk;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.snapshot.SnapshotRestorer;
import io.actd.raft.SnapshotMetadata;

/** A copy of the store that is being received. */
final class IncomingSnapshot {
    final SnapshotMetadata mark;
    final long from;
    final long begunNanos;
    private final long transferId;
    private final SnapshotRestorer builder;
    long nextSeq;
    private boolean closed;

    IncomingSnapshot(long from, long transferId, SnapshotMetadata mark, SnapshotRestorer builder, long nowNanos) {
        this.from = from;
        this.transferId = transferId;
        this.mark = mark;
        this.builder = builder;
        this.begunNanos = nowNanos;
    }

    boolean isOf(SnapshotChunk chunk) {
        return chunk.from() == from && chunk.transferId() == transferId;
    }

    void add(SnapshotChunk chunk) {
        builder.add(chunk.bytes().asReadOnlyByteBuffer(), chunk.last());
        nextSeq++;
    }

    /** Returns the received store, open. The caller must close it. */
    Backend handOver() {
        closed = true;
        return builder.handOver();
    }

    void close() {
        if (!closed) builder.close();
        closed = true;
    }
}
