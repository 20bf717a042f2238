package io.actd.persistence.mvcc.read;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;

/**
 * Bytes of a known length that are produced directly in the buffer which needs them. Use it once.
 *
 * @param writer puts exactly {@code length} bytes at the buffer's position, and advances that
 */
public record Encoding(int length, Consumer<ByteBuffer> writer) {
    /** Writes fields of a protobuf message. */
    public interface Fields {
        void writeTo(CodedOutputStream out) throws IOException;
    }

    /** Returns the whole array, which is retained. */
    public static Encoding of(byte[] bytes) {
        return of(bytes, 0, bytes.length);
    }

    /** Returns a range of the array, which is retained. */
    public static Encoding of(byte[] bytes, int offset, int length) {
        return new Encoding(length, buffer -> buffer.put(bytes, offset, length));
    }

    /** Returns the protobuf encoding of a message. */
    public static Encoding of(MessageLite message) {
        return of(message.getSerializedSize(), message::writeTo);
    }

    /** Returns the encoding of fields that take exactly {@code length} bytes. */
    public static Encoding of(int length, Fields fields) {
        return new Encoding(length, buffer -> {
            var out = CodedOutputStream.newInstance(buffer.slice(buffer.position(), length));
            try {
                fields.writeTo(out);
            } catch (IOException e) {
                throw new IllegalStateException("an encoding is longer than its computed length", e);
            }
            out.checkNoSpaceLeft();
            buffer.position(buffer.position() + length);
        });
    }

    /** Returns the parts in a row. The list is retained. */
    public static Encoding concat(List<Encoding> parts) {
        int length = 0;
        for (var part : parts) length += part.length;
        return new Encoding(length, buffer -> {
            for (var part : parts) part.writeTo(buffer);
        });
    }

    /**
     * Puts the bytes into a buffer. That is blocking I/O if they are still in the store.
     *
     * @throws ReadCompactedException if a compaction has invalidated the {@link ReadTxn} from which they come
     */
    public void writeTo(ByteBuffer buffer) {
        writer.accept(buffer);
    }

    /** Like {@link #writeTo}, into a new array. */
    public byte[] toByteArray() {
        var buffer = ByteBuffer.allocate(length);
        writeTo(buffer);
        return buffer.array();
    }
}
