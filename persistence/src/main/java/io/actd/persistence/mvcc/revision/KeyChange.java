package io.actd.persistence.mvcc.revision;

import static io.actd.persistence.backend.Varints.putVarint;
import static io.actd.persistence.backend.Varints.readVarint;

import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.backend.Varints;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Iterator;
import java.util.function.Consumer;

/**
 * What the index needs to know about a stored revision of a key. The last four components matter only for the key's
 * newest change.
 *
 * @param recordBytes 0 for a deletion
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record KeyChange(
        byte[] key, long main, int sub, int recordBytes, int liveBytes, long createRevision, long version, long lease) {
    private static final byte[] NO_KEY = {};

    /** Orders changes by key, and those of one key by revision. */
    public int compare(KeyChange other) {
        int byKey = Arrays.compareUnsigned(key, other.key);
        if (byKey != 0) return byKey;
        return main != other.main ? Long.compare(main, other.main) : Integer.compare(sub, other.sub);
    }

    /** Packs a sorted run of changes into chunks. Each key is stored as its difference from the previous one. */
    public static final class RunWriter {
        private static final int CHUNK_BYTES = 16 << 10;
        private static final int MAX_VARINTS_BYTES = 9 * Varints.MAX_BYTES;

        private final Consumer<ByteBuffer> chunks;
        private ByteBuffer out = ByteBuffer.allocate(0);
        private byte[] previousKey = NO_KEY;

        public RunWriter(Consumer<ByteBuffer> chunks) {
            this.chunks = chunks;
        }

        public void write(KeyChange change) {
            int shared = RecordCodec.sharedBytes(previousKey, change.key);
            int own = change.key.length - shared;
            if (out.remaining() < MAX_VARINTS_BYTES + own) {
                flush();
                out = ByteBuffer.allocate(CHUNK_BYTES + own);
            }
            putVarint(out, shared);
            putVarint(out, own);
            out.put(change.key, shared, own);
            putVarint(out, change.main);
            putVarint(out, change.sub);
            putVarint(out, change.recordBytes);
            putVarint(out, change.liveBytes);
            putVarint(out, change.createRevision);
            putVarint(out, change.version);
            putVarint(out, change.lease);
            previousKey = change.key;
        }

        /** Passes on the last chunk. */
        public void flush() {
            if (out.position() > 0) chunks.accept(out.flip());
            out = ByteBuffer.allocate(0);
        }
    }

    /** Reads what a {@link RunWriter} has written, and holds one chunk at a time. */
    public static final class RunReader {
        private final Iterator<ByteBuffer> chunks;
        private ByteBuffer in = ByteBuffer.allocate(0);
        /** The change that was last read. */
        public KeyChange current = new KeyChange(NO_KEY, 0, 0, 0, 0, 0, 0, 0);

        public RunReader(Iterator<ByteBuffer> chunks) {
            this.chunks = chunks;
        }

        public boolean next() {
            if (!in.hasRemaining()) {
                if (!chunks.hasNext()) return false;
                in = chunks.next();
            }
            int shared = (int) readVarint(in);
            var key = Arrays.copyOf(current.key, shared + (int) readVarint(in));
            in.get(key, shared, key.length - shared);
            current = new KeyChange(
                    key,
                    readVarint(in),
                    (int) readVarint(in),
                    (int) readVarint(in),
                    (int) readVarint(in),
                    readVarint(in),
                    readVarint(in),
                    readVarint(in));
            return true;
        }
    }
}
