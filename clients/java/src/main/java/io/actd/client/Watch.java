package io.actd.client;

/** A running watch, for example from {@link Store#watch}. It calls its listener until it is closed. */
public interface Watch extends AutoCloseable {
    /** Ends the watch. A call to the listener that has already begun still runs to its end. */
    @Override
    void close();
}
