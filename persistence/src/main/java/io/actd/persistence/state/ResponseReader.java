package io.actd.persistence.state;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Message;
import com.google.protobuf.WireFormat;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.ReadTxn;
import io.actd.persistence.state.DeferredResponse.Read;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.DeleteRangeResponse;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.ResponseOp;
import io.actd.protocol.api.TxnResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads a {@link DeferredResponse} from the store in chunks, whose concatenation is the protobuf encoding of the
 * response. A chunk ends after a field, or after the length prefix of a nested message. Memory use does not grow with
 * the response, unless a range is sorted by something other than its keys.
 *
 * <p>Not thread-safe, except for {@link #close}. Reads block, and throw {@link RequestException} if the memory for
 * responses is exhausted, {@link io.actd.persistence.mvcc.ReadCompactedException} if a compaction could not wait any
 * longer, or {@link io.actd.persistence.backend.BackendClosedException} if the store was replaced or closed.
 */
public final class ResponseReader implements AutoCloseable {
    /** A chunk ends after this many stored bytes. */
    static final int CHUNK_BYTES = 128 << 10;
    /**
     * The chunks that a slow client retains: one in its connection and one read ahead, both in base64 if it uses JSON.
     */
    private static final int RETAINED_CHUNKS = 3;
    /** Heap for one operation of the request, of the response, and of this reader. */
    private static final int OPERATION_BYTES = 600;
    /** Twice the depth of a txn, which {@code --max-txn-ops} limits. */
    private static final int RECURSION_LIMIT = 1000;

    private sealed interface Segment {}

    /** Bytes that are sent as they are. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Encoded(byte[] bytes) implements Segment {}

    /** The elements of a {@code KeyValue} field. */
    private record KeyValues(int field, RangeScan scan) implements Segment {}

    private final Message skeleton;
    private final List<@Nullable Read> reads;
    private final MemoryBudgets.Reservation memory;
    private final ReadTxn txn;
    private final ArrayDeque<Segment> remaining = new ArrayDeque<>();
    private long sizeBytes = -1;
    private int maxRecordBytes;

    ResponseReader(
            MvccStore store,
            long oldestRevision,
            Message skeleton,
            List<@Nullable Read> reads,
            MemoryBudgets.Share share) {
        this.skeleton = skeleton;
        this.reads = reads;
        this.memory = share.reserve();
        this.txn = store.read(oldestRevision);
        long requestBytes = 0;
        for (var read : reads)
            requestBytes += OPERATION_BYTES + (read == null ? 0 : read.request().getSerializedSize());
        if (!memory.tryResize(requestBytes)) {
            txn.close();
            throw new RequestException(EtcdError.TOO_MANY_REQUESTS);
        }
    }

    /** Returns the response without its key-values, counts and {@code more} flags. */
    public Message skeleton() {
        return skeleton;
    }

    /** Reads the whole response into memory, so it should be {@link DeferredResponse#isSmall small}. */
    public Message readAll() {
        measure();
        var bytes = nextChunk(Long.MAX_VALUE);
        var in = CodedInputStream.newInstance(bytes);
        in.setRecursionLimit(RECURSION_LIMIT);
        try {
            return skeleton.getParserForType().parseFrom(in);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Reserves the memory for {@link #next}, and returns the length of the whole encoding. That takes a pass over the index, and one
     * over the key-values of the ranges that are filtered, sorted or {@code keys_only}.
     */
    public long prepare() {
        measure();
        long chunkBytes = Math.min(sizeBytes, (long) CHUNK_BYTES + maxRecordBytes);
        if (!memory.tryResize(memory.bytes() + RETAINED_CHUNKS * chunkBytes))
            throw new RequestException(EtcdError.TOO_MANY_REQUESTS);
        return sizeBytes;
    }

    /** Returns the next chunk, which may be empty, or null at the end. Call {@link #prepare} first. */
    public byte @Nullable [] next() {
        return next(CHUNK_BYTES);
    }

    byte @Nullable [] next(long maxBytes) {
        return remaining.isEmpty() ? null : nextChunk(maxBytes);
    }

    private void measure() {
        if (sizeBytes >= 0) throw new IllegalStateException("the response is being read already");
        var segments = new ArrayList<Segment>();
        sizeBytes = add(skeleton, reads.iterator(), segments);
        remaining.addAll(segments);
    }

    /** Appends the segments of a message in the order of its field numbers, and returns their length. */
    private long add(Message response, Iterator<@Nullable Read> reads, List<Segment> segments) {
        if (response instanceof TxnResponse txnResponse) return addTxn(txnResponse, reads, segments);
        long bytes = addEncoded(response, segments);
        var read = reads.next();
        if (read == null) return bytes;
        var scan = new RangeScan(txn, read, memory);
        maxRecordBytes = Math.max(maxRecordBytes, scan.maxRecordBytes());
        segments.add(new KeyValues(keyValuesField(response), scan));
        bytes += scan.fieldBytes();
        if (!(response instanceof RangeResponse)) return bytes;
        return bytes
                + addEncoded(
                        RangeResponse.newBuilder()
                                .setMore(scan.more())
                                .setCount(scan.count())
                                .build(),
                        segments);
    }

    private static int keyValuesField(Message response) {
        return switch (response) {
            case PutResponse put -> PutResponse.PREV_KV_FIELD_NUMBER;
            case DeleteRangeResponse delete -> DeleteRangeResponse.PREV_KVS_FIELD_NUMBER;
            default -> RangeResponse.KVS_FIELD_NUMBER;
        };
    }

    private long addTxn(TxnResponse response, Iterator<@Nullable Read> reads, List<Segment> segments) {
        long bytes = addEncoded(response.toBuilder().clearResponses().build(), segments);
        for (var op : response.getResponsesList()) {
            int prefixAt = segments.size();
            segments.add(new Encoded(new byte[0])); // replaced once the length is known
            int field = op.getResponseCase().getNumber();
            long inner =
                    add((Message) op.getField(ResponseOp.getDescriptor().findFieldByNumber(field)), reads, segments);
            long outer = prefixBytes(field, inner) + inner;
            var prefix =
                    encode(prefixBytes(TxnResponse.RESPONSES_FIELD_NUMBER, outer) + prefixBytes(field, inner), out -> {
                        out.writeTag(TxnResponse.RESPONSES_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
                        out.writeUInt64NoTag(outer);
                        out.writeTag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
                        out.writeUInt64NoTag(inner);
                    });
            segments.set(prefixAt, new Encoded(prefix));
            bytes += prefix.length + inner;
        }
        return bytes;
    }

    private static int prefixBytes(int field, long length) {
        return CodedOutputStream.computeUInt64Size(field, length);
    }

    private static long addEncoded(Message fields, List<Segment> segments) {
        segments.add(new Encoded(fields.toByteArray()));
        return fields.getSerializedSize();
    }

    private byte[] nextChunk(long maxBytes) {
        var pieces = new ArrayList<byte[]>();
        // Counts stored bytes, so that a chunk also ends if a filter drops everything that is read.
        for (long read = 0; read < maxBytes && !remaining.isEmpty(); ) {
            switch (remaining.peek()) {
                case Encoded(var bytes) -> {
                    pieces.add(bytes);
                    read += bytes.length;
                    remaining.remove();
                }
                case KeyValues(int field, var scan) -> {
                    var page = scan.next(field, Math.min(CHUNK_BYTES, maxBytes - read));
                    pieces.add(page.bytes());
                    read += page.storedBytes();
                    if (scan.isFinished()) remaining.remove();
                }
            }
        }
        if (pieces.size() == 1) return pieces.getFirst();
        return encode(pieces.stream().mapToInt(piece -> piece.length).sum(), out -> {
            for (var piece : pieces) out.writeRawBytes(piece);
        });
    }

    interface Encoder {
        void writeTo(CodedOutputStream out) throws IOException;
    }

    /** Returns what the encoder writes, which must be exactly {@code length} bytes. */
    static byte[] encode(int length, Encoder encoder) {
        var target = new byte[length];
        var out = CodedOutputStream.newInstance(target);
        try {
            encoder.writeTo(out);
        } catch (IOException e) {
            throw new IllegalStateException("a chunk is longer than its computed length", e);
        }
        out.checkNoSpaceLeft();
        return target;
    }

    @Override
    public void close() {
        txn.close();
        memory.close();
    }
}
