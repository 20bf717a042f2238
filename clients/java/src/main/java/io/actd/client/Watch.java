package io.actd.client;

/** A running watch, for example from {@link Store#watch}. It calls its listener until it is closed. */
public interface Watch extends AutoCloseable {
    /** Cancels the watch. A listener call that has already started runs to completion. */
    @Override
    void close();
}
