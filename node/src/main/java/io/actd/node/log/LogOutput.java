package io.actd.node.log;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * An output of the log that never blocks its callers. Each write is one line, which a dedicated thread passes on. If
 * the destination is blocked, too slow or failing, lines are dropped and counted, and a notice takes their place. The
 * oldest lines are dropped first, so that the reason for an exit is kept. Thread-safe.
 *
 * <p>Logback's {@code AsyncAppender} limits events instead of bytes, does not count what it drops, and does not cover
 * {@code System.err}.
 */
public final class LogOutput extends OutputStream {
    static final int LIMIT_BYTES = 1 << 20;

    /** What {@link #close} still writes to a destination that is too slow for the whole queue. */
    private static final int LAST_BYTES = 8 << 10;

    private static final int LINE_OVERHEAD_BYTES = 32;
    private static final Duration TIMEOUT = Duration.ofSeconds(1);
    private static final LongAdder DROPPED = new LongAdder();

    /** Opens the destination. It may block, as a named pipe without a reader does. */
    interface Destination {
        OutputStream open() throws IOException;
    }

    private final Destination destination;
    private final LongFunction<String> notice;

    // This field and all below are guarded by this.
    private final Queue<byte[]> lines = new ArrayDeque<>();
    private long queuedBytes;
    private long unreported;
    /** Whether the thread is opening, writing or closing. */
    private boolean busy = true;

    private boolean closed;
    private @Nullable IOException openFailure;

    private LogOutput(Destination destination, LongFunction<String> notice) {
        this.destination = destination;
        this.notice = notice;
    }

    /**
     * Starts the daemon thread that writes to a destination.
     *
     * @param notice formats the line that reports a number of dropped lines
     */
    static LogOutput start(Destination destination, LongFunction<String> notice) {
        var output = new LogOutput(destination, notice);
        Thread.ofPlatform().daemon().name("actd-log").start(output::run);
        return output;
    }

    /** Returns the number of lines that all outputs of this process have dropped. */
    public static long droppedLines() {
        return DROPPED.sum();
    }

    /** Throws if opening fails within a second. After a later failure, all lines are dropped. */
    synchronized void checkOpen() throws IOException {
        awaitWritten();
        if (openFailure != null) throw openFailure;
    }

    @Override
    public void write(int b) {
        write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public synchronized void write(byte[] bytes, int offset, int length) {
        if (closed || length > LIMIT_BYTES / 2) {
            countDropped();
            return;
        }
        lines.add(Arrays.copyOfRange(bytes, offset, offset + length));
        queuedBytes += length + LINE_OVERHEAD_BYTES;
        // Dropping only one line would make a slow destination spend half of its time on notices.
        if (queuedBytes > LIMIT_BYTES) dropOldest(LIMIT_BYTES / 2);
        notifyAll();
    }

    private void dropOldest(int keptBytes) {
        while (queuedBytes > keptBytes && lines.size() > 1) {
            queuedBytes -= lines.remove().length + LINE_OVERHEAD_BYTES;
            countDropped();
        }
    }

    private synchronized void countDropped() {
        unreported++;
        DROPPED.increment();
    }

    private void run() {
        try (var out = destination.open()) {
            for (var line = take(); line != null; line = take()) writeTo(out, line);
        } catch (IOException e) {
            synchronized (this) {
                openFailure = e;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            synchronized (this) {
                closed = true;
                busy = false;
                while (lines.poll() != null) countDropped();
                notifyAll();
            }
        }
    }

    /** Waits for the next line, and returns it; null after the last line of a closed output. */
    private synchronized byte @Nullable [] take() throws InterruptedException {
        while (lines.isEmpty() && !closed) {
            busy = false;
            notifyAll();
            wait();
        }
        busy = true;
        var line = lines.poll();
        if (line != null) queuedBytes -= line.length + LINE_OVERHEAD_BYTES;
        return line;
    }

    private void writeTo(OutputStream out, byte[] line) {
        try {
            long dropped;
            synchronized (this) {
                dropped = unreported;
            }
            if (dropped > 0) {
                out.write(notice.apply(dropped).getBytes(StandardCharsets.UTF_8));
                synchronized (this) {
                    unreported -= dropped;
                }
            }
            out.write(line);
        } catch (IOException e) {
            countDropped();
        }
    }

    /**
     * Waits until the queued lines are written, for at most a second, also on an interrupted thread. This is not
     * {@code flush}, which follows every line.
     */
    synchronized void awaitWritten() {
        boolean interrupted = false;
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while ((busy || !lines.isEmpty()) && deadline - System.nanoTime() > 0) {
            try {
                TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) Thread.currentThread().interrupt();
    }

    /** Waits for at most a second for all queued lines, and for another second for the last of them. */
    @Override
    public synchronized void close() {
        closed = true;
        notifyAll();
        awaitWritten();
        dropOldest(LAST_BYTES);
        awaitWritten();
    }
}
