package io.actd.extensions.timetravel.tool;

import com.google.common.collect.AbstractIterator;
import com.google.common.primitives.Ints;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.actd.extensions.api.tool.TempDirectory;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/**
 * A list of messages in a temporary file, for results that may not fit into memory. Each message is preceded and
 * followed by its length, so the list can be read in both directions. Throws {@link UncheckedIOException} if the disk
 * fails. Not thread-safe.
 */
final class MessageFile<M extends Message> implements AutoCloseable {
    private static final int LENGTHS_BYTES = 2 * Integer.BYTES;

    private final TempDirectory directory = new TempDirectory();
    private final Parser<M> parser;
    private final RandomAccessFile file;
    private long bytes;
    private long size;

    MessageFile(Parser<M> parser) {
        this.parser = parser;
        try {
            file = new RandomAccessFile(directory.path().resolve("messages").toFile(), "rw");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void add(M message) {
        int length = message.getSerializedSize();
        var record = ByteBuffer.allocate(length + LENGTHS_BYTES);
        record.putInt(length).put(message.toByteArray()).putInt(length);
        try {
            file.seek(bytes);
            file.write(record.array());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        bytes += record.capacity();
        size++;
    }

    long size() {
        return size;
    }

    Iterator<M> iterator(boolean reversed) {
        return new AbstractIterator<>() {
            private long readBytes;

            @Override
            protected @Nullable M computeNext() {
                if (readBytes == bytes) return endOfData();
                try {
                    long edge = reversed ? bytes - readBytes - Integer.BYTES : readBytes;
                    int length = Ints.fromByteArray(read(edge, Integer.BYTES));
                    readBytes += length + LENGTHS_BYTES;
                    return parser.parseFrom(read(reversed ? edge - length : edge + Integer.BYTES, length));
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
        };
    }

    private byte[] read(long offset, int length) throws IOException {
        var part = new byte[length];
        file.seek(offset);
        file.readFully(part);
        return part;
    }

    @Override
    public void close() {
        try (directory) {
            file.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
