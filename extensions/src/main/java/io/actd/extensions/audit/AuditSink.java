package io.actd.extensions.audit;

import java.util.concurrent.CompletableFuture;

/** Receives the lines of the audit log without blocking the caller. Thread-safe. */
interface AuditSink {
    /**
     * Queues the first {@code length} bytes of {@code line} for writing.
     *
     * @param line JSON followed by a newline; the caller may overwrite it afterwards
     */
    void write(byte[] line, int length);

    /** Returns a future that is incomplete while the sink is full and new requests must wait. */
    CompletableFuture<?> awaitCapacity();
}
