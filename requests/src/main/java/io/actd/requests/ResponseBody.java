package io.actd.requests;

import com.google.protobuf.Message;
import io.actd.persistence.mvcc.Encoding;
import io.actd.protocol.EtcdError;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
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

    /** Returns the bodies for messages of a stream that are accounted together, so that a transport may write them at once. */
    static Queue<ResponseBody> ofBatch(List<? extends Message> messages) {
        var bodies = new ArrayDeque<ResponseBody>(messages.size());
        for (var message : messages) bodies.add(new MessageBody(message, null, bodies.size() == messages.size() - 1));
        return bodies;
    }

    /** Returns false if the next response of the stream follows without delay. */
    default boolean isLastOfBatch() {
        return true;
    }

    /** Returns the response; if it {@link #isStreamed is streamed}, without its key-values or events. */
    Message message();

    /** Returns the protobuf size of the whole response. */
    int sizeBytes();

    /** Returns whether only {@link #chunks} can send the response in bounded memory. */
    boolean isStreamed();

    /** Returns the encoding in chunks, which are produced as fast as they are consumed. For a unary call, use it once. */
    Source<ByteString, NotUsed> chunks(ResponseFormat format);

    /** Returns the {@link #chunks} of a stream's response with their total length. To measure that, a streamed one is read twice. */
    default Source<MessagePart, NotUsed> parts(ResponseFormat format) {
        return chunks(format)
                .fold(0L, (bytes, chunk) -> bytes + chunk.length())
                .flatMapConcat(bytes -> MessagePart.of(chunks(format), bytes));
    }

    /** Returns the protobuf encoding of a response that is not streamed. Once that is written, the body must not be used. */
    default Encoding encoding() {
        return Encoding.of(message());
    }

    /** Like {@link #chunks}, for a format that only prefixes the protobuf encoding. The source writes to the sink, and emits nothing. */
    default Source<Void, NotUsed> writeTo(ResponseSink sink, ResponseFormat format) {
        return chunks(format).mapAsync(1, chunk -> sink.write(new Encoding(chunk.length(), chunk::copyToBuffer)));
    }

    /** Returns the whole response, for a caller that can afford its {@link #sizeBytes}. Blocking I/O if it is streamed. */
    Message readAll();

    /** Closes the body and returns its message, or fails with {@code too many requests} if it is streamed. */
    default <R extends Message> R toSmall(Class<R> type) {
        close();
        EtcdError.TOO_MANY_REQUESTS.throwIf(isStreamed());
        return type.cast(message());
    }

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
