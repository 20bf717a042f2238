package io.actd.extensions.audit;

import java.util.concurrent.CompletableFuture;

/** Receives the lines of the audit log without blocking the caller. Thread-safe. */
interface AuditSink {
    /** Queues JSON that is followed by a newline. The caller must not change the array afterwards. */
    void write(byte[] line);

    /** Returns a future that is incomplete while the sink is full and new requests must wait. */
    CompletableFuture<?> awaitCapacity();
}
