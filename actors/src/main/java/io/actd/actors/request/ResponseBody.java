package io.actd.actors.request;

import com.google.protobuf.Message;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * One response on its way to a client: a message, or a pull-based source of chunks that are read from the store.
 *
 * <p>The response to a unary call owns its memory until its {@link #release} runs. The responses of a stream are accounted by the
 * stream, until the next one is pulled.
 */
public interface ResponseBody {
    /** The size of the chunks in which a watch response is handed to its connection. */
    int CHUNK_BYTES = 16 << 10;

    /** Returns the body for a message of a stream. */
    static ResponseBody of(Message message) {
        return new MessageBody(message, null);
    }

    /** Returns the response; if it {@link #isStreamed is streamed}, without its key-values or events. */
    Message message();

    /** Returns the protobuf size of the whole response. */
    int sizeBytes();

    /** Returns whether only {@link #chunks} can send the response in bounded memory. */
    boolean isStreamed();

    /** Returns the encoding in chunks, which are produced as fast as they are consumed. Use it once. */
    Source<ByteString, NotUsed> chunks(ResponseFormat format);

    /** Returns the whole response, for a caller that can afford its {@link #sizeBytes}. Blocking I/O if it is streamed. */
    Message readAll();

    /** Accounts for an encoding of this size in place of the message, or fails with {@code too many requests}. */
    default void resize(int encodedBytes) {}

    /**
     * Returns the action to run when the response has been sent or dropped; null if the body holds nothing. The action is
     * idempotent, does not retain the response, and runs by itself if it becomes unreachable.
     */
    default @Nullable Runnable release() {
        return null;
    }

    /** Runs {@link #release}. */
    default void close() {
        var release = release();
        if (release != null) release.run();
    }
}
