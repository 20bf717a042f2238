package io.actd.persistence.backend;

import java.nio.ByteBuffer;

/** Reads and writes protobuf's unsigned varints in a buffer, where a coded stream for each use would cost too much. */
public final class Varints {
    /** The length of the longest varint. */
    public static final int MAX_BYTES = 10;

    private Varints() {}

    /** Writes a varint at the position of the buffer, and advances it. */
    public static void putVarint(ByteBuffer out, long varint) {
        long rest = varint;
        for (; rest >>> 7 != 0; rest >>>= 7) out.put((byte) (rest | 0x80));
        out.put((byte) rest);
    }

    /** Reads the varint at the position of the buffer, and advances it. */
    public static long readVarint(ByteBuffer in) {
        long varint = 0;
        for (int shift = 0; ; shift += 7) {
            byte next = in.get();
            varint |= (next & 0x7fL) << shift;
            if (next >= 0) return varint;
        }
    }
}
