package io.actd.grpc.limit;

import io.actd.persistence.environment.MemoryBudgets;
import org.apache.pekko.util.ByteString;

/** Collects the chunks of a request, and accounts for their heap. Not thread-safe. */
public final class RequestBuffer {
    /** The heap overhead of a chunk. It matters because the client chooses how small its chunks are. */
    private static final int CHUNK_OVERHEAD_BYTES = 64;

    private final MemoryBudgets.Reservation memory;
    private ByteString bytes = ByteString.emptyByteString();
    private int chunks;

    /**
     * Creates an empty buffer.
     *
     * @param memory the budget that {@link #tryReserve} charges
     */
    public RequestBuffer(MemoryBudgets.Share memory) {
        this.memory = memory.reserve();
    }

    /** Returns the buffered bytes without removing them. */
    public ByteString bytes() {
        return bytes;
    }

    /** Appends a chunk. Call {@link #tryReserve} before leaving bytes in the buffer. */
    public void add(ByteString chunk) {
        bytes = bytes.concat(chunk);
        chunks++;
    }

    /** Removes and returns the first bytes, in one array. */
    public ByteString take(int length) {
        var first = bytes.take(length).compact();
        bytes = bytes.drop(length);
        // A short remainder must not keep the array of a long message alive.
        if (bytes.length() < length) {
            bytes = bytes.compact();
            chunks = bytes.isEmpty() ? 0 : 1;
        }
        return first;
    }

    /** Reserves memory for the buffered bytes plus {@code moreBytes}. Returns false if there is not enough. */
    public boolean tryReserve(long moreBytes) {
        return memory.tryResize(bytes.length() + (long) chunks * CHUNK_OVERHEAD_BYTES + moreBytes);
    }

    /** Drops the bytes and frees their memory. */
    public void clear() {
        bytes = ByteString.emptyByteString();
        chunks = 0;
        memory.tryResize(0);
    }
}
