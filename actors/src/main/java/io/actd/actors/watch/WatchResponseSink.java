package io.actd.actors.watch;

import io.actd.actors.dispatch.EventLoop;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.RangeRequest;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Delivers a stream's responses to its client. Called by one stream actor; no method may block or throw.
 *
 * <p>After {@link #send} the stream sends nothing more until it receives {@link WatchStream.Delivered}.
 */
public interface WatchResponseSink {
    /** Sends a non-empty batch of responses, in order. */
    void send(List<OutgoingResponse> responses);

    /** Returns a key that never changes, and is equal for the streams of one client. */
    default Object client() {
        return this;
    }

    /**
     * Reports that a watch is canceled or its create request is rejected: once for each create request that was not
     * over the limit.
     *
     * @param keyBytes size of the key and the range end in that request
     */
    default void onReleased(int keyBytes) {}

    /** Returns the error if the client may not watch these keys now, or null if it may. */
    default @Nullable EtcdError authorize(RangeRequest range) {
        return null;
    }

    /**
     * Returns an object that is replaced whenever users, roles or the switch for authentication change. It is called
     * for each message of the stream, and must be cheap.
     */
    default Object authVersion() {
        return this;
    }

    /** Returns whether the client may go on watching these keys, after {@link #authVersion} has changed. */
    default boolean isStillPermitted(KeyRange range) {
        return true;
    }

    /** Returns whether the client is known to resume a watch "from now on" at the revision of its created response. */
    default boolean resumesFromCreation() {
        return false;
    }

    /** Returns the executor for the stream's reads of the store; empty if it needs no share of its own. */
    default Optional<Executor> executor() {
        return Optional.empty();
    }

    /**
     * Returns the error if a valid watch may not be created, or null if it may.
     *
     * @param watches the number of the stream's watches, including the new one
     */
    default @Nullable RequestException admit(int watches) {
        return null;
    }

    /** Returns the event loop that writes the responses; null if there is none. */
    default @Nullable EventLoop eventLoop() {
        return null;
    }

    /** Reports that a watch is canceled, with the number of those that are left. */
    default void onCanceled(int watches) {}

    /** Ends the RPC with this error. The hub calls it too, if the stream or the hub itself has failed. */
    void fail(EtcdError error);
}
