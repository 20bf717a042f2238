package io.actd.requests;

import com.google.protobuf.Message;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.EtcdError;
import java.util.Optional;
import org.apache.pekko.NotUsed;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;

/** A response that is in memory. */
final class MessageBody implements ResponseBody {
    /** Responses up to this size go straight to their connection, which accounts for them if they have to wait. */
    static final int UNCOUNTED_BYTES = 32 << 10;

    private final Message message;
    private final boolean lastOfBatch;
    private final MemoryBudgets.@Nullable Reservation memory;
    private @Nullable Runnable release;

    /** @param memory empty, or reserved for an estimate of the size; null for a message of a stream */
    MessageBody(Message message, MemoryBudgets.@Nullable Reservation memory) {
        this(message, memory, true);
    }

    MessageBody(Message message, MemoryBudgets.@Nullable Reservation memory, boolean lastOfBatch) {
        this.lastOfBatch = lastOfBatch;
        this.message = message;
        this.memory = memory;
        if (memory != null && memory.bytes() > 0) release = new Release(memory::close);
    }

    @Override
    public Message message() {
        return message;
    }

    @Override
    public int sizeBytes() {
        return message.getSerializedSize();
    }

    @Override
    public boolean isStreamed() {
        return false;
    }

    @Override
    public boolean isLastOfBatch() {
        return lastOfBatch;
    }

    @Override
    public Source<ByteString, NotUsed> chunks(ResponseFormat format) {
        var bytes = format.message(message);
        return sizeBytes() <= CHUNK_BYTES ? Source.single(bytes) : split(bytes);
    }

    @Override
    public Source<MessagePart, NotUsed> parts(ResponseFormat format) {
        var bytes = format.message(message);
        return sizeBytes() <= CHUNK_BYTES
                ? Source.single(MessagePart.whole(bytes))
                : MessagePart.of(split(bytes), bytes.length());
    }

    /** Copies, because a view that waits in the connection would keep all bytes alive after their memory was freed. */
    private static Source<ByteString, NotUsed> split(ByteString bytes) {
        return Source.unfold(
                bytes,
                rest -> rest.isEmpty()
                        ? Optional.empty()
                        : Optional.of(Pair.create(
                                rest.drop(CHUNK_BYTES), rest.take(CHUNK_BYTES).compact())));
    }

    @Override
    public Message readAll() {
        return message;
    }

    @Override
    public void resize(int encodedBytes) {
        if (memory == null) return;
        if (memory.bytes() > 0) memory.resize(encodedBytes);
        else if (encodedBytes <= UNCOUNTED_BYTES) return;
        else EtcdError.TOO_MANY_REQUESTS.throwIf(!memory.tryResize(encodedBytes));
        if (release == null) release = new Release(memory::close);
    }

    @Override
    public @Nullable Runnable release() {
        return release;
    }
}
