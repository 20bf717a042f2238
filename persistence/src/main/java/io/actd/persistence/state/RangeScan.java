package io.actd.persistence.state;

import com.google.protobuf.CodedOutputStream;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.mvcc.PagedRange;
import io.actd.persistence.mvcc.RangeResult;
import io.actd.persistence.mvcc.ReadTxn;
import io.actd.persistence.state.DeferredResponse.Read;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeRequest.SortOrder;
import io.actd.protocol.api.RangeRequest.SortTarget;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.mvcc.KeyValue;
import io.actd.raft.invariant.Invariant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The key-values of one operation, filtered, sorted and limited (spec RG-6 to RG-13). Their total length is known
 * before the first is returned, because protobuf and gRPC send lengths first. Used by a {@link ResponseReader}, and
 * throws the same exceptions.
 */
final class RangeScan {
    /** The heap of a decoded key-value, excluding its bytes. */
    private static final int KEY_VALUE_BYTES = 200;

    /**
     * A page of the result.
     *
     * @param bytes the key-values as a repeated protobuf field
     * @param storedBytes the bytes read for them, including key-values that a filter dropped
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Page(byte[] bytes, long storedBytes) {}

    private final RangeRequest request;
    private final long limit;
    private final PagedRange pages;
    /** The whole result, if it is not in the order of the keys. */
    private @Nullable Iterator<KeyValue> sorted;

    private final long count;
    private long remaining;
    private long fieldBytes;
    private int maxRecordBytes;
    private boolean more;

    /** Measures the result. {@code memory} grows by the key-values that must be held for sorting. */
    RangeScan(ReadTxn txn, Read read, MemoryBudgets.Reservation memory) {
        this.request = read.request();
        this.limit = request.getLimit() > 0 ? request.getLimit() : Long.MAX_VALUE;
        boolean sorts = RangeAssembler.sortsByNonKey(request) && !read.range().isSingle();
        boolean descending = !sorts && request.getSortOrder() == SortOrder.DESCEND;
        this.pages = txn.range(read.range(), read.revision(), descending);
        this.count = pages.count();
        if (request.getCountOnly()) return; // spec RG-8
        if (sorts) sort(memory);
        else if (isAsStored()) measureIndex();
        else measureRecords(txn.range(read.range(), read.revision(), descending));
    }

    private boolean isAsStored() {
        return !RangeAssembler.hasFilters(request) && !request.getKeysOnly();
    }

    private void measureIndex() {
        var size = pages.size(limit);
        remaining = size.keyValues();
        fieldBytes = size.fieldBytes();
        maxRecordBytes = size.maxRecordBytes();
        more = count > remaining;
    }

    private void measureRecords(PagedRange ahead) {
        for (var page = ahead.next(ResponseReader.CHUNK_BYTES);
                !page.isEmpty();
                page = ahead.next(ResponseReader.CHUNK_BYTES)) {
            for (var keyValue : RangeAssembler.selected(request, page)) {
                more = remaining == limit;
                if (more) return;
                add(keyValue);
            }
        }
    }

    private void add(KeyValue keyValue) {
        remaining++;
        fieldBytes += CodedOutputStream.computeMessageSize(RangeResponse.KVS_FIELD_NUMBER, keyValue);
        maxRecordBytes = Math.max(maxRecordBytes, keyValue.getSerializedSize());
    }

    /** Holds about twice the key-values that the limit asks for. */
    private void sort(MemoryBudgets.Reservation memory) {
        long before = memory.bytes();
        var withSortTarget = request.getSortTarget() == SortTarget.VALUE
                ? request.toBuilder().clearKeysOnly().build()
                : request;
        List<KeyValue> kept = new ArrayList<>();
        long keptBytes = 0;
        for (var page = pages.next(ResponseReader.CHUNK_BYTES);
                !page.isEmpty();
                page = pages.next(ResponseReader.CHUNK_BYTES)) {
            for (var keyValue : RangeAssembler.selected(withSortTarget, page)) {
                kept.add(keyValue);
                keptBytes += heapBytes(keyValue);
            }
            if (kept.size() / 2 > limit) {
                // One more than the limit shows that there are more.
                kept = new ArrayList<>(RangeAssembler.sorted(request, kept).subList(0, (int) limit + 1));
                keptBytes = kept.stream().mapToLong(RangeScan::heapBytes).sum();
            }
            if (!memory.tryResize(before + keptBytes)) throw new RequestException(EtcdError.TOO_MANY_REQUESTS);
        }
        var response = RangeAssembler.assemble(request, new RangeResult(null, 0, count, kept))
                .build();
        response.getKvsList().forEach(this::add);
        more = response.getMore();
        sorted = response.getKvsList().iterator();
    }

    private static long heapBytes(KeyValue keyValue) {
        return (long) keyValue.getSerializedSize() + KEY_VALUE_BYTES;
    }

    /** Keys in the range, whatever the limit and the filters (spec RG-7). */
    long count() {
        return count;
    }

    /** Whether the limit truncates the result. */
    boolean more() {
        return more;
    }

    /** Length of the result as a repeated protobuf field with a tag of one byte. */
    long fieldBytes() {
        return fieldBytes;
    }

    /** Length of the largest key-value of the result. */
    int maxRecordBytes() {
        return maxRecordBytes;
    }

    boolean isFinished() {
        return remaining == 0;
    }

    /** Returns the next key-values, up to the one that reaches {@code maxBytes}, as the field with this number. */
    Page next(int field, long maxBytes) {
        if (sorted == null && remaining > 0 && isAsStored()) {
            var page = pages.nextEncoded(field, remaining, maxBytes);
            return advance(page.keyValues(), new Page(page.bytes(), page.bytes().length));
        }
        List<KeyValue> keyValues = new ArrayList<>();
        long bytes = 0;
        if (sorted != null) {
            while (bytes < maxBytes && sorted.hasNext()) {
                keyValues.add(sorted.next());
                bytes += keyValues.getLast().getSerializedSize();
            }
        } else if (remaining > 0) {
            var page = pages.next(maxBytes);
            for (var keyValue : page) bytes += keyValue.getSerializedSize();
            for (var keyValue : RangeAssembler.selected(request, page)) {
                if (keyValues.size() < remaining) keyValues.add(keyValue);
            }
        }
        int length = keyValues.stream()
                .mapToInt(keyValue -> CodedOutputStream.computeMessageSize(field, keyValue))
                .sum();
        var encoded = ResponseReader.encode(length, out -> {
            for (var keyValue : keyValues) out.writeMessage(field, keyValue);
        });
        return advance(keyValues.size(), new Page(encoded, bytes));
    }

    private Page advance(int keyValues, Page page) {
        Invariant.check(page.storedBytes() > 0 || remaining == 0, "range-is-as-long-as-measured", remaining, count);
        remaining -= keyValues;
        return page;
    }
}
