package io.actd.extensions.audit;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the audit log. Lines are buffered in memory and flushed by a dedicated thread every 100 ms, so requests do not
 * wait for the disk. If the disk is full or too slow, the buffer fills up to a limit. Then, depending on
 * {@code --audit-log-overflow}, lines are dropped and counted, or requests wait.
 */
final class AuditFile implements AuditSink, AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(AuditFile.class);
    private static final int LIMIT_BYTES = 8 << 20;
    private static final long FLUSH_INTERVAL_MILLIS = 100;
    private static final long RETRY_MILLIS = 1000;
    private static final CompletableFuture<?> HAS_CAPACITY = CompletableFuture.completedFuture(null);

    private final String member;
    private final AuditOutput output;
    /**
     * Lines beyond this size are dropped. If requests wait, it leaves capacity for the lines of those already admitted.
     */
    private final int maxBytes;

    private final boolean blockWhenFull;
    private final Thread writer =
            Thread.ofPlatform().daemon().name("actd-audit").unstarted(this::run);

    // Guarded by this.
    private List<byte[]> lines = new ArrayList<>();
    private int length;
    private long dropped;
    private boolean closed;

    private volatile CompletableFuture<?> capacity = HAS_CAPACITY;

    /**
     * Opens the output. A file is created if necessary, and appended to.
     *
     * @throws IOException if the file cannot be opened
     */
    AuditFile(AuditSettings settings) throws IOException {
        this.member = settings.member();
        this.output = AuditOutput.open(settings);
        this.blockWhenFull = settings.blockWhenFull();
        this.maxBytes = blockWhenFull ? 2 * LIMIT_BYTES : LIMIT_BYTES;
        writer.start();
    }

    @Override
    public CompletableFuture<?> awaitCapacity() {
        return capacity;
    }

    /** Returns the number of lines dropped since startup. */
    synchronized long dropped() {
        return dropped;
    }

    @Override
    public synchronized void write(byte[] line) {
        if (closed || length + line.length > maxBytes) {
            dropped++;
            return;
        }
        lines.add(line);
        boolean wasSmall = length < LIMIT_BYTES / 2;
        length += line.length;
        if (wasSmall && length >= LIMIT_BYTES / 2) notifyAll(); // flush early
        if (blockWhenFull && length > LIMIT_BYTES && capacity.isDone()) capacity = new CompletableFuture<>();
    }

    private void run() {
        long reported = 0;
        while (true) {
            List<byte[]> batch;
            long lost;
            synchronized (this) {
                if (!closed) pause(FLUSH_INTERVAL_MILLIS);
                if (closed && length == 0) {
                    if (dropped > reported) logDropped(dropped - reported);
                    break;
                }
                batch = lines;
                lines = new ArrayList<>();
                length = 0;
                lost = dropped - reported;
            }
            writeAll(batch);
            if (lost > 0) recordDropped(lost);
            reported += lost;
            signalCapacity();
        }
        try {
            output.close();
        } catch (IOException e) {
            log.atWarn().addKeyValue("error", e.getMessage()).log("failed to close audit log");
        }
    }

    /** Writes whole lines, in chunks of the size that suits the output. */
    private void writeAll(List<byte[]> batch) {
        var chunk = new ByteArrayOutputStream();
        for (var line : batch) {
            if (chunk.size() > 0 && chunk.size() + line.length > output.chunkBytes()) {
                writeWithRetries(chunk.toByteArray());
                chunk.reset();
            }
            chunk.writeBytes(line);
        }
        if (chunk.size() > 0) writeWithRetries(chunk.toByteArray());
    }

    /** Retries until the write succeeds or the log is closed; in that case the lines count as dropped. */
    private void writeWithRetries(byte[] chunk) {
        for (int failures = 0; ; failures++) {
            try {
                output.write(chunk);
                return;
            } catch (IOException e) {
                if (failures % 60 == 0) {
                    log.atWarn().addKeyValue("error", e.getMessage()).log("failed to write audit log; retrying");
                }
                synchronized (this) {
                    if (closed) {
                        for (byte each : chunk) {
                            if (each == '\n') dropped++;
                        }
                        return;
                    }
                    pause(RETRY_MILLIS);
                }
            }
        }
    }

    private static void logDropped(long lost) {
        log.atWarn().addKeyValue("lines", lost).log("dropped audit log lines; the disk is full or too slow");
    }

    private void recordDropped(long lost) {
        logDropped(lost);
        try (var line = new AuditRecord(member)) {
            line.json.writeNumberField("dropped", lost);
            writeWithRetries(line.finish());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void signalCapacity() {
        var full = capacity;
        synchronized (this) {
            if (length <= LIMIT_BYTES) capacity = HAS_CAPACITY;
        }
        if (capacity.isDone()) full.complete(null);
    }

    /** Waits for this time or until it is notified; an interrupt closes the log. The caller must hold the lock. */
    @SuppressWarnings("WaitNotInLoop") // a spurious wake-up is harmless
    private void pause(long millis) {
        try {
            wait(millis);
        } catch (InterruptedException e) {
            closed = true;
        }
    }

    /** Flushes the remaining lines, waiting at most 10 s. */
    @Override
    public void close() {
        synchronized (this) {
            closed = true;
            notifyAll();
        }
        try {
            writer.join(10 * RETRY_MILLIS);
        } catch (InterruptedException e) {
            log.atWarn().addKeyValue("error", e.getMessage()).log("failed to close audit log");
        }
    }
}
