package io.actd.actors.snapshot;

import io.actd.actors.peer.PeerMessage.SnapshotChunk;
import io.actd.persistence.backend.Backend;
import io.actd.raft.SnapshotMetadata;
import io.actd.statemachine.snapshot.SnapshotRestorer;

/** A snapshot that is being received. */
final class IncomingSnapshot {
    final SnapshotMetadata metadata;
    final long from;
    final long startNanos;
    private final long transferId;
    private final SnapshotRestorer restorer;
    long nextSeq;
    private boolean closed;

    IncomingSnapshot(long from, long transferId, SnapshotMetadata metadata, SnapshotRestorer restorer, long nowNanos) {
        this.from = from;
        this.transferId = transferId;
        this.metadata = metadata;
        this.restorer = restorer;
        this.startNanos = nowNanos;
    }

    boolean owns(SnapshotChunk chunk) {
        return chunk.from() == from && chunk.transferId() == transferId;
    }

    void add(SnapshotChunk chunk) {
        restorer.add(chunk.bytes().asReadOnlyByteBuffer(), chunk.last());
        nextSeq++;
    }

    /** Returns the open backend with the received data. The caller must close it. */
    Backend takeBackend() {
        closed = true;
        return restorer.takeBackend();
    }

    void close() {
        if (!closed) restorer.close();
        closed = true;
    }
}
