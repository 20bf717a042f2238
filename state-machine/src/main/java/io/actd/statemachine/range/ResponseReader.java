package io.actd.statemachine.range;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Message;
import com.google.protobuf.WireFormat;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.mvcc.read.Encoding;
import io.actd.persistence.mvcc.read.PagedRange;
import io.actd.persistence.mvcc.read.ReadTxn;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.DeleteRangeResponse;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.ResponseOp;
import io.actd.protocol.api.TxnResponse;
import io.actd.statemachine.range.DeferredResponse.Read;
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
 * responses is exhausted, {@link io.actd.persistence.mvcc.read.ReadCompactedException} if a compaction could not wait
 * any longer, or {@link io.actd.persistence.backend.BackendClosedException} if the store was replaced or closed.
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

    private sealed interface Segment {}

    /** Bytes that are sent as they are. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Encoded(byte[] bytes) implements Segment {}

    /** The elements of a {@code KeyValue} field. */
    private record KeyValues(int field, RangeScan scan) implements Segment {}

    /** A read whose size is known. */
    private record Measured(RangeScan scan, PagedRange.Size size) {}

    private final DeferredResponse deferred;
    private final MemoryBudgets.Reservation memory;
    private final ReadTxn txn;
    private final ArrayDeque<Segment> remaining = new ArrayDeque<>();

    /** The first of the deferred reads, with null for those that are null. */
    private final List<@Nullable Measured> measured = new ArrayList<>();

    private int maxRecordBytes;
    private long neededBytes;

    /** Takes ownership of the transaction and the reservation. */
    ResponseReader(DeferredResponse deferred, ReadTxn txn, MemoryBudgets.Reservation memory) {
        this.deferred = deferred;
        this.txn = txn;
        this.memory = memory;
    }

    /** Returns the response without its key-values, counts and {@code more} flags. */
    public Message skeleton() {
        return deferred.skeleton();
    }

    /** Reads the whole response into memory, so it should be {@link DeferredResponse#isSmall small}. */
    public Message readAll() {
        return deferred.readAll(txn);
    }

    /**
     * Reserves the memory for {@link #next}, and returns the length of the whole encoding. That takes a pass over the
     * index, and one over the key-values of the ranges that are sorted by value. It may be repeated if it fails for
     * lack of memory.
     *
     * @throws RequestException if there is not enough memory
     * @throws IllegalStateException if the response is being read already
     */
    public long prepare() {
        boolean unmeasured = true;
        while (unmeasured) unmeasured = measureNext();
        try {
            var segments = new ArrayList<Segment>();
            long sizeBytes = add(skeleton(), measured.iterator(), segments);
            reserve(RETAINED_CHUNKS * Math.min(sizeBytes, (long) CHUNK_BYTES + maxRecordBytes));
            memory.tryResize(neededBytes);
            remaining.addAll(segments);
            return sizeBytes;
        } finally {
            measured.clear();
        }
    }

    /**
     * Does the work of {@link #prepare} for one more range, and returns whether reads are left. A txn may have
     * thousands of ranges that each take a pass over the index, so its caller should let other work run in between. It
     * throws as {@link #prepare} does, and then begins again at the first range.
     */
    public boolean measureNext() {
        if (!remaining.isEmpty()) throw new IllegalStateException("the response is being read already");
        var reads = deferred.reads();
        if (measured.isEmpty()) neededBytes = 0;
        try {
            while (measured.size() < reads.size()) {
                var read = reads.get(measured.size());
                neededBytes +=
                        OPERATION_BYTES + (read == null ? 0 : read.request().getSerializedSize());
                measured.add(read == null ? null : measure(read));
                if (read != null && !read.range().isSingle()) break;
            }
            if (measured.size() == reads.size()) return false;
            reserve(0);
            return true;
        } catch (RuntimeException e) {
            measured.clear();
            throw e;
        }
    }

    private Measured measure(Read read) {
        var scan = new RangeScan(txn, read, this::reserve);
        return new Measured(scan, scan.measure());
    }

    private void reserve(long moreBytes) {
        neededBytes += moreBytes;
        if (!memory.tryGrowTo(neededBytes)) throw new RequestException(EtcdError.TOO_MANY_REQUESTS);
    }

    /** Returns the next chunk, which may be empty, or null at the end. Call {@link #prepare} first. */
    public @Nullable Encoding next() {
        return next(CHUNK_BYTES);
    }

    /** Like {@link #next()}, for a chunk that ends once it has reached {@code maxBytes}. */
    public @Nullable Encoding next(long maxBytes) {
        if (remaining.isEmpty()) return null;
        var pieces = new ArrayList<Encoding>();
        int length = 0;
        while (length < maxBytes && !remaining.isEmpty()) {
            pieces.add(
                    switch (remaining.element()) {
                        case Encoded(var bytes) -> Encoding.of(bytes);
                        case KeyValues(int field, var scan) -> scan.nextEncoded(field, maxBytes - length);
                    });
            length += pieces.getLast().length();
            // A full page ends the chunk, even if a filter has dropped all of it.
            if (remaining.element() instanceof KeyValues range && range.scan.hasUnsent()) break;
            remaining.remove();
        }
        return Encoding.concat(pieces);
    }

    /** Appends the segments of a message in the order of its field numbers, and returns their length. */
    private long add(Message response, Iterator<@Nullable Measured> reads, List<Segment> segments) {
        if (response instanceof TxnResponse txnResponse) return addTxn(txnResponse, reads, segments);
        long bytes = addEncoded(response, segments);
        var read = reads.next();
        if (read == null) return bytes;
        var scan = read.scan();
        var size = read.size();
        maxRecordBytes = Math.max(maxRecordBytes, size.maxRecordBytes());
        if (size.fieldBytes() > 0) segments.add(new KeyValues(keyValuesField(response), scan));
        if (response instanceof RangeResponse) {
            bytes += addEncoded(scan.summarize(RangeResponse.newBuilder()).build(), segments);
        }
        scan.rewind(size);
        return bytes + size.fieldBytes();
    }

    private static int keyValuesField(Message response) {
        return switch (response) {
            case PutResponse put -> PutResponse.PREV_KV_FIELD_NUMBER;
            case DeleteRangeResponse delete -> DeleteRangeResponse.PREV_KVS_FIELD_NUMBER;
            default -> RangeResponse.KVS_FIELD_NUMBER;
        };
    }

    private long addTxn(TxnResponse response, Iterator<@Nullable Measured> reads, List<Segment> segments) {
        long bytes = addEncoded(response.toBuilder().clearResponses().build(), segments);
        for (var op : response.getResponsesList()) {
            int prefixAt = segments.size();
            segments.add(new Encoded(new byte[0])); // replaced once the length is known
            int field = op.getResponseCase().getNumber();
            long inner =
                    add((Message) op.getField(ResponseOp.getDescriptor().findFieldByNumber(field)), reads, segments);
            long outer = prefixBytes(field, inner) + inner;
            var prefix = Encoding.of(
                            prefixBytes(TxnResponse.RESPONSES_FIELD_NUMBER, outer) + prefixBytes(field, inner), out -> {
                                out.writeTag(TxnResponse.RESPONSES_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
                                out.writeUInt64NoTag(outer);
                                out.writeTag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
                                out.writeUInt64NoTag(inner);
                            })
                    .toByteArray();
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

    @Override
    public void close() {
        txn.close();
        memory.close();
    }
}
