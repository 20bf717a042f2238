package io.actd.requests;

import com.google.protobuf.Message;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.EtcdError;
import org.jspecify.annotations.Nullable;

/** A response that is in memory. */
final class MessageBody implements ResponseBody {
    /** Responses up to this size go straight to their connection, which accounts for them if they have to wait. */
    static final int UNCOUNTED_BYTES = 32 << 10;

    private final Message message;
    private final MemoryBudgets.@Nullable Reservation memory;
    private @Nullable Runnable release;

    /**
     * Creates a body that takes over the reservation.
     *
     * @param memory empty, or reserved for an estimate of the size; null for a message of a stream
     */
    MessageBody(Message message, MemoryBudgets.@Nullable Reservation memory) {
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
