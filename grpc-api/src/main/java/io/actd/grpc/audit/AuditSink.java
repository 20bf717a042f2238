package io.actd.grpc.audit;

import java.util.concurrent.CompletableFuture;

/** Takes the lines of the audit log and never lets a caller wait. Thread-safe. */
public interface AuditSink {
    /** @param line JSON and a newline; the caller may overwrite it afterwards */
    void write(byte[] line, int length);

    /** Incomplete while requests must wait because there is no room for their lines. */
    CompletableFuture<?> room();
}
