package io.actd.statemachine.range;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import io.actd.persistence.mvcc.Encoding;
import io.actd.persistence.mvcc.KeyRange;
import io.actd.persistence.mvcc.PagedRange;
import io.actd.persistence.mvcc.ReadTxn;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeRequest.SortOrder;
import io.actd.protocol.api.RangeRequest.SortTarget;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.mvcc.KeyValue;
import io.actd.raft.invariant.Invariant;
import io.actd.statemachine.range.DeferredResponse.Read;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates a Range page by page: filters, then sorts, then limits (spec RG-6 to RG-13). Every response with key-values
 * comes from here, either {@link #readAll decoded} or {@link #nextEncoded encoded}.
 *
 * <p>Single use, and not thread-safe. Reads block, and throw the exceptions of their {@link ReadTxn}.
 */
public final class RangeScan {
    /** The heap of a decoded key-value, excluding its bytes. */
    private static final int KEY_VALUE_BYTES = 200;

    private final RangeRequest request;
    private final PagedRange pages;
    private final LongConsumer memory;
    /** The first matching key-values, if the result is not in the order of the keys. */
    private @Nullable List<KeyValue> sorted;
    /** The key-values that have passed the filters so far. */
    private long matched;

    private long unsentBytes;

    /** @param memory is told of each change of the heap that sorting holds, in bytes; it throws to end the scan */
    RangeScan(ReadTxn txn, Read read, LongConsumer memory) {
        this.request = read.request();
        this.memory = memory;
        boolean descending = isByKey(request) && request.getSortOrder() == SortOrder.DESCEND;
        this.pages = txn.range(read.range(), read.revision(), descending);
    }

    /** Returns how many key-values from the start of its range a request may have to read. */
    static long fetchLimit(RangeRequest request) {
        boolean ascending = isByKey(request) && request.getSortOrder() != SortOrder.DESCEND;
        return ascending && !hasFilters(request) ? limit(request) : Long.MAX_VALUE;
    }

    /** Returns the whole result. */
    List<KeyValue> readAll() {
        return isFinished() ? List.of() : next(Long.MAX_VALUE);
    }

    /** Like {@link #readAll}, but returns the repeated protobuf field with this number. */
    Encoding encodeAll(int field) {
        return isAsStored(request)
                ? pages.nextEncoded(field, limit(request), Long.MAX_VALUE)
                : encode(field, readAll());
    }

    /** Returns the keys beyond the limit of an ascending, unfiltered range that has been read. */
    KeyRange remaining() {
        return pages.remaining();
    }

    /** Sets {@code count} and {@code more} (spec RG-7, RG-8). Call it right after {@link #readAll} or {@link #measure}. */
    RangeResponse.Builder summarize(RangeResponse.Builder response) {
        long count = pages.count();
        boolean more = !request.getCountOnly() && (hasFilters(request) ? matched : count) > limit(request);
        return response.setCount(count).setMore(more);
    }

    /** Returns the size of the result. Reads only the index if the key-values are sent as they are stored. */
    PagedRange.Size measure() {
        if (isAsStored(request)) return pages.size(limit(request));
        long bytes = 0;
        int maxRecordBytes = 0;
        while (!isFinished()) {
            for (var keyValue : next(ResponseReader.CHUNK_BYTES)) {
                bytes += PagedRange.Size.fieldBytesOf(keyValue.getSerializedSize());
                maxRecordBytes = Math.max(maxRecordBytes, keyValue.getSerializedSize());
            }
        }
        return new PagedRange.Size(bytes, maxRecordBytes);
    }

    /** Starts again at the first key-value, to send a result of the measured size. */
    void rewind(PagedRange.Size size) {
        pages.rewind();
        matched = 0;
        unsentBytes = size.fieldBytes();
    }

    boolean hasUnsent() {
        return unsentBytes > 0;
    }

    /** Like {@link #next}, but returns the page as the repeated protobuf field with this number. */
    Encoding nextEncoded(int field, long maxBytes) {
        var page = isAsStored(request)
                ? pages.nextEncoded(field, limit(request), maxBytes)
                : encode(field, next(maxBytes));
        unsentBytes -= page.length();
        boolean continues = !isFinished() && (page.length() > 0 || hasFilters(request));
        Invariant.check(
                unsentBytes == 0 || (hasUnsent() && continues), "range-is-as-long-as-measured", unsentBytes, matched);
        return page;
    }

    private static Encoding encode(int field, List<KeyValue> page) {
        int length = 0;
        for (var keyValue : page) length += CodedOutputStream.computeMessageSize(field, keyValue);
        return Encoding.of(length, out -> {
            for (var keyValue : page) out.writeMessage(field, keyValue);
        });
    }

    static boolean isAsStored(RangeRequest request) {
        return isByKey(request) && !hasFilters(request) && !request.getKeysOnly() && !request.getCountOnly();
    }

    private boolean isFinished() {
        // With filters, only a match beyond the limit shows that there are more.
        if (request.getCountOnly() || matched - (hasFilters(request) ? 1 : 0) >= limit(request)) return true;
        return sorted == null ? pages.isFinished() : matched == sorted.size();
    }

    /** Reads up to the key-value that reaches {@code maxBytes}, and returns those of the result, which may be none. */
    private List<KeyValue> next(long maxBytes) {
        long wanted = limit(request) - matched;
        var page = isByKey(request)
                ? filter(request, pages.next(hasFilters(request) ? Long.MAX_VALUE : limit(request), maxBytes))
                : nextSorted(maxBytes);
        matched += page.size();
        return project(request, first(wanted, page));
    }

    private List<KeyValue> nextSorted(long maxBytes) {
        if (sorted == null) sorted = readSorted();
        int end = (int) matched;
        for (long bytes = 0; bytes < maxBytes && end < sorted.size(); end++)
            bytes += sorted.get(end).getSerializedSize();
        return sorted.subList((int) matched, end);
    }

    /** Holds about twice the key-values that the limit asks for. */
    private List<KeyValue> readSorted() {
        List<KeyValue> kept = new ArrayList<>();
        while (!pages.isFinished()) {
            var page = filter(request, pages.next(ResponseReader.CHUNK_BYTES));
            if (request.getSortTarget() != SortTarget.VALUE) page = project(request, page);
            kept.addAll(page);
            long addedBytes = heapBytes(page);
            if (kept.size() / 2 > limit(request)) {
                kept = sort(request, kept);
                var dropped = kept.subList((int) limit(request) + 1, kept.size());
                addedBytes -= heapBytes(dropped);
                dropped.clear();
            }
            memory.accept(addedBytes);
        }
        return sort(request, kept);
    }

    private static long heapBytes(List<KeyValue> keyValues) {
        return keyValues.stream()
                .mapToLong(kv -> (long) kv.getSerializedSize() + KEY_VALUE_BYTES)
                .sum();
    }

    static boolean isByKey(RangeRequest request) {
        return request.getSortTarget() == SortTarget.KEY
                || request.getRangeEnd().isEmpty();
    }

    private static long limit(RangeRequest request) {
        return request.getLimit() > 0 ? request.getLimit() : Long.MAX_VALUE;
    }

    private static List<KeyValue> first(long count, List<KeyValue> keyValues) {
        return keyValues.size() > count ? keyValues.subList(0, (int) count) : keyValues;
    }

    /** Returns whether a request bounds the mod or create revisions of its key-values (spec RG-10). */
    public static boolean hasFilters(RangeRequest request) {
        return request.getMinModRevision() != 0
                || request.getMaxModRevision() != 0
                || request.getMinCreateRevision() != 0
                || request.getMaxCreateRevision() != 0;
    }

    private static List<KeyValue> filter(RangeRequest request, List<KeyValue> keyValues) {
        if (!hasFilters(request)) return keyValues;
        return keyValues.stream()
                .filter(kv -> within(kv.getModRevision(), request.getMinModRevision(), request.getMaxModRevision()))
                .filter(kv ->
                        within(kv.getCreateRevision(), request.getMinCreateRevision(), request.getMaxCreateRevision()))
                .toList();
    }

    /** Bounds are inclusive, 0 is none. */
    private static boolean within(long revision, long min, long max) {
        return (min == 0 || revision >= min) && (max == 0 || revision <= max);
    }

    /** Returns a sorted copy. The order NONE means ascending (spec RG-11). */
    private static List<KeyValue> sort(RangeRequest request, List<KeyValue> keyValues) {
        var bytes = ByteString.unsignedLexicographicalComparator();
        Comparator<KeyValue> order =
                switch (request.getSortTarget()) {
                    case KEY, UNRECOGNIZED -> Comparator.comparing(KeyValue::getKey, bytes);
                    case VERSION -> Comparator.comparingLong(KeyValue::getVersion);
                    case CREATE -> Comparator.comparingLong(KeyValue::getCreateRevision);
                    case MOD -> Comparator.comparingLong(KeyValue::getModRevision);
                    case VALUE -> Comparator.comparing(KeyValue::getValue, bytes);
                };
        var copy = new ArrayList<>(keyValues);
        copy.sort(request.getSortOrder() == SortOrder.DESCEND ? order.reversed() : order);
        return copy;
    }

    /**
     * Applies {@code keys_only}. etcd 3.7 does not read the records for it, so it returns leases only if it sorts by
     * value (spec RG-9).
     */
    private static List<KeyValue> project(RangeRequest request, List<KeyValue> keyValues) {
        if (!request.getKeysOnly()) return keyValues;
        var keys = new ArrayList<KeyValue>(keyValues.size());
        for (var kv : keyValues) {
            // The key is copied, because it shares its array with the value.
            var key = kv.toBuilder().setKey(ByteString.copyFrom(kv.getKey().asReadOnlyByteBuffer()));
            if (request.getSortTarget() != SortTarget.VALUE) key.clearLease();
            keys.add(key.clearValue().build());
        }
        return keys;
    }
}
