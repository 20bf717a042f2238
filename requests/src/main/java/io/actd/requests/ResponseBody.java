package io.actd.requests;

import com.google.protobuf.Message;
import io.actd.persistence.mvcc.read.Encoding;
import io.actd.protocol.EtcdError;
import io.actd.protocol.ExtensionApi;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One response on its way to a client: a message in memory, or one that is {@link Streamed} from the store.
 *
 * <p>The response to a unary call owns its memory until its {@link #release} runs. The responses of a stream are
 * accounted by the stream, until they are written.
 */
@ExtensionApi
public interface ResponseBody {
    /** The size of the parts in which a large message of a stream is handed to its connection. */
    int CHUNK_BYTES = 16 << 10;

    /** A response that is read from the store while it is sent, because it may not fit into memory. */
    interface Streamed extends ResponseBody {
        /**
         * Writes the response as fast as the sink takes it. Call it once. The future fails if the client has gone or
         * the store cannot be read.
         */
        CompletableFuture<Void> writeTo(ResponseSink sink, ResponseFormat format);
    }

    /** Returns the body for a message of a stream. */
    static ResponseBody of(Message message) {
        return new MessageBody(message, null);
    }

    /** Returns the response; if it is {@link Streamed}, without its key-values or events. */
    Message message();

    /** Returns the protobuf size of the whole response. */
    int sizeBytes();

    /** Returns whether this only reports the progress of a watch, and so has nothing from the store's records. */
    default boolean isProgressNotification() {
        return false;
    }

    /** Returns a stream's response that is not streamed in a wire format, as consecutive parts. */
    default List<Encoding> encode(ResponseFormat format) {
        return format.message(this);
    }

    /**
     * Returns the protobuf encoding of a response that is not streamed. Once that is written, the body must not be
     * used.
     */
    default Encoding encoding() {
        return Encoding.of(message());
    }

    /**
     * Returns the whole response, for a caller that can afford its {@link #sizeBytes}. Blocking I/O if it is streamed.
     */
    default Message readAll() {
        return message();
    }

    /**
     * Closes the body and returns its message.
     *
     * @throws io.actd.protocol.RequestException with {@code TOO_MANY_REQUESTS} if the response is streamed
     */
    default <R extends Message> R toSmall(Class<R> type) {
        close();
        EtcdError.TOO_MANY_REQUESTS.throwIf(this instanceof Streamed);
        return type.cast(message());
    }

    /** Accounts for an encoding of this size in place of the message, or fails with {@code too many requests}. */
    default void resize(int encodedBytes) {}

    /**
     * Returns the action to run when the response has been sent or dropped; null if the body holds nothing. The action
     * is idempotent, does not retain the response, and runs by itself if it becomes unreachable.
     */
    default @Nullable Runnable release() {
        return null;
    }

    /** Frees the memory of the response now, by running its {@link #release}. */
    default void close() {
        var release = release();
        if (release != null) release.run();
    }
}
