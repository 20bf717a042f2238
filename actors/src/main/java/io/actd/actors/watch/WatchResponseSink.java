package io.actd.actors.watch;

import io.actd.protocol.EtcdError;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.WatchResponse;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Takes the answers of a stream for its client. Called by one stream actor; none of the methods blocks or throws.
 *
 * <p>After {@link #send} or {@link #sendStored} nothing more is sent until the stream is told {@link WatchStream.Delivered}.
 */
public interface WatchResponseSink {
    void send(List<WatchResponse> responses);

    /**
     * Sends a response that is too large to keep in memory. The default reads it at once, which suits only outlets whose watches are
     * on single keys.
     */
    default void sendStored(StoredResponse response) {
        send(List.of(response.readAll()));
    }

    /**
     * A watch has ended, or its create request was refused. Called once for each create request that was not over the limit.
     *
     * @param keyBytes size of the key and the range end in that request
     */
    default void onReleased(int keyBytes) {}

    /** Why the client may not watch these keys now, null if it may. */
    default @Nullable EtcdError authorize(RangeRequest range) {
        return null;
    }

    /** Ends the RPC with this status. */
    void fail(EtcdError authorize);
}
