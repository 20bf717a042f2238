package io.actd.grpc.limit;

import io.actd.persistence.environment.MemoryBudgets;
import org.apache.pekko.util.ByteString;

/** Collects the chunks of a request, and counts the heap that they take. One thread at a time. */
public final class RequestBuffer {
    /** The heap that a chunk takes besides its bytes. A client chooses how small its chunks are. */
    private static final int CHUNK_BYTES = 64;

    private final MemoryBudgets.Reservation memory;
    private ByteString bytes = ByteString.emptyByteString();
    private int chunks;

    public RequestBuffer(MemoryBudgets.Share memory) {
        this.memory = memory.reserve();
    }

    public ByteString bytes() {
        return bytes;
    }

    /** Call {@link #tryReserve} before the bytes are left waiting. */
    public void add(ByteString chunk) {
        bytes = bytes.concat(chunk);
        chunks++;
    }

    /** Removes and returns the first bytes, in one array. */
    public ByteString take(int length) {
        var first = bytes.take(length).compact();
        bytes = bytes.drop(length);
        // A short rest must not keep the array of a long message alive.
        if (bytes.length() < length) {
            bytes = bytes.compact();
            chunks = bytes.isEmpty() ? 0 : 1;
        }
        return first;
    }

    /** Holds memory for what is here now, and for {@code moreBytes}. False if there is not enough. */
    public boolean tryReserve(long moreBytes) {
        return memory.tryResize(bytes.length() + (long) chunks * CHUNK_BYTES + moreBytes);
    }

    /** Drops the bytes and frees their memory. */
    public void clear() {
        bytes = ByteString.emptyByteString();
        chunks = 0;
        memory.tryResize(0);
    }
}
