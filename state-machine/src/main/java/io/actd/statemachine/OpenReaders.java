package io.actd.statemachine;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * The readers that hold a view of the store for as long as a client wants. They are closed before the store, which
 * would otherwise stay open and locked until the process ends. Thread-safe.
 */
public final class OpenReaders {
    /** A reader that any thread may close, also repeatedly. */
    public interface Reader extends AutoCloseable {
        @Override
        void close();
    }

    private final Queue<Reader> readers = new ConcurrentLinkedQueue<>();
    private volatile boolean closed;

    OpenReaders() {}

    /** Adds a reader. If the store is closing already, this closes the reader. */
    public void add(Reader reader) {
        readers.add(reader);
        if (closed) close(reader);
    }

    /** Closes and removes a reader. It may block until the current read has ended. */
    public void close(Reader reader) {
        readers.remove(reader);
        reader.close();
    }

    void closeAll() {
        closed = true;
        readers.forEach(this::close);
    }
}
