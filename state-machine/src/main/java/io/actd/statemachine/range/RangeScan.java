package io.actd.statemachine.range;

import com.google.common.collect.Lists;
import com.google.common.math.LongMath;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.persistence.mvcc.read.Encoding;
import io.actd.persistence.mvcc.read.IndexedKey;
import io.actd.persistence.mvcc.read.PagedRange;
import io.actd.persistence.mvcc.read.ReadCost;
import io.actd.persistence.mvcc.read.ReadTxn;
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
import java.util.Objects;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates a Range page by page: filters, then sorts, then limits (spec RG-6 to RG-13). Every response with key-values
 * comes from here, either {@link #readAll decoded} or {@link #nextEncoded encoded}.
 *
 * <p>All three steps work on the index, so only the values of the result are read. The exception is a sort by value.
 *
 * <p>Single use, and not thread-safe. Reads block, and throw the exceptions of their {@link ReadTxn}.
 */
public final class RangeScan {
    /** The heap of a decoded key-value, excluding its bytes. */
    private static final int KEY_VALUE_BYTES = 200;

    private final RangeRequest request;
    private final ReadTxn txn;
    private final PagedRange pages;
    private final LongConsumer memory;
    /** The first matching key-values, if the result is not in the order of the keys. */
    private @Nullable List<IndexedKey> sorted;
    /** Whether the result consists of stored records. Otherwise its {@link IndexedKey}s have all that is sent. */
    private boolean sendsRecords;
    /** The key-values that have passed the filters so far. */
    private long matched;

    private long unsentBytes;

    /** @param memory is told of each change of the heap that sorting holds, in bytes; it throws to end the scan */
    RangeScan(ReadTxn txn, Read read, LongConsumer memory) {
        this.request = read.request();
        this.txn = txn;
        this.memory = memory;
        this.sendsRecords = !request.getKeysOnly() && !isByValue(request);
        boolean descending = isByKey(request) && request.getSortOrder() == SortOrder.DESCEND;
        this.pages = txn.range(read.range(), read.revision(), descending);
    }

    /** Returns an upper bound for the cost of a read, as {@code StoreReader.readCost} does. */
    static ReadCost cost(MvccStore store, Read read, long maxBytes) {
        var request = read.request();
        boolean ascending = isByKey(request) && request.getSortOrder() != SortOrder.DESCEND;
        long limit = ascending && !hasFilters(request) ? limit(request) : Long.MAX_VALUE;
        return store.reader()
                .readCost(read.range(), read.revision(), limit, maxBytes, request.getKeysOnly() && !isByValue(request));
    }

    List<KeyValue> readAll() {
        if (isAsStored(request)) return pages.next(limit(request), Long.MAX_VALUE);
        var keys = next(Long.MAX_VALUE);
        return sendsRecords ? txn.fetch(IndexedKey.records(keys)) : Lists.transform(keys, IndexedKey::keyValue);
    }

    /** Returns the keys beyond the limit of an ascending, unfiltered range that has been read. */
    KeyRange remaining() {
        return pages.remaining();
    }

    /**
     * Sets {@code count} and {@code more} (spec RG-7, RG-8). Call it right after {@link #readAll} or {@link #measure}.
     */
    RangeResponse.Builder summarize(RangeResponse.Builder response) {
        long count = pages.count();
        boolean more = !request.getCountOnly() && (hasFilters(request) ? matched : count) > limit(request);
        return response.setCount(count).setMore(more);
    }

    /** Returns the size of the result. Reads only the index, unless the result is sorted by value. */
    PagedRange.Size measure() {
        if (isAsStored(request)) return pages.size(limit(request));
        long bytes = 0;
        int maxRecordBytes = 0;
        while (!isFinished()) {
            for (var key : next(ResponseReader.CHUNK_BYTES)) {
                bytes += PagedRange.Size.fieldBytesOf(sizeOf(key));
                maxRecordBytes = Math.max(maxRecordBytes, sizeOf(key));
            }
        }
        return new PagedRange.Size(bytes, maxRecordBytes);
    }

    /** Reads the values of a sorted result that has been measured, so that sending it does not need the store. */
    void loadValues() {
        if (!sendsRecords) return;
        var keys = first(limit(request), Objects.requireNonNull(sorted));
        memory.accept(keys.stream().mapToLong(IndexedKey::recordBytes).sum());
        sorted = withValues(keys);
        sendsRecords = false;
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
        var page = encode(field, maxBytes);
        unsentBytes -= page.length();
        boolean continues = !isFinished() && (page.length() > 0 || hasFilters(request));
        Invariant.check(
                unsentBytes == 0 || (hasUnsent() && continues), "range-is-as-long-as-measured", unsentBytes, matched);
        return page;
    }

    /** Encodes the next key-values, of about {@code maxBytes}, as that repeated field. */
    Encoding encode(int field, long maxBytes) {
        if (isAsStored(request)) return pages.nextEncoded(field, limit(request), maxBytes);
        var page = next(maxBytes);
        if (sendsRecords) return txn.encode(field, IndexedKey.records(page));
        int length = 0;
        for (var key : page) length += CodedOutputStream.computeMessageSize(field, key.keyValue());
        return Encoding.of(length, out -> {
            for (var key : page) out.writeMessage(field, key.keyValue());
        });
    }

    /** Returns the encoded size of a key-value in the result. */
    private int sizeOf(IndexedKey key) {
        return sendsRecords ? key.recordBytes() : key.keyValue().getSerializedSize();
    }

    static boolean isAsStored(RangeRequest request) {
        return isByKey(request) && !hasFilters(request) && !request.getKeysOnly() && !request.getCountOnly();
    }

    private boolean isFinished() {
        // With filters, only a match beyond the limit shows that there are more.
        if (request.getCountOnly() || matched - (hasFilters(request) ? 1 : 0) >= limit(request)) return true;
        return sorted == null ? pages.isFinished() : matched == sorted.size();
    }

    /** Advances to the key-value that reaches {@code maxBytes}, and returns those of the result, which may be none. */
    private List<IndexedKey> next(long maxBytes) {
        if (isFinished()) return List.of();
        long wanted = limit(request) - matched;
        long needed = hasFilters(request) ? LongMath.saturatedAdd(wanted, 1) : wanted;
        var page = isByKey(request)
                ? pages.nextKeys(needed, maxBytes, key -> matches(key) ? sizeOf(key) : 0)
                : nextSorted(maxBytes);
        matched += page.size();
        return first(wanted, page);
    }

    private List<IndexedKey> nextSorted(long maxBytes) {
        if (sorted == null) sorted = readSorted();
        int end = (int) matched;
        for (long bytes = 0; bytes < maxBytes && end < sorted.size(); end++) bytes += sizeOf(sorted.get(end));
        return sorted.subList((int) matched, end);
    }

    /** Holds about twice the keys that the limit asks for, and their values only if it sorts by them. */
    private List<IndexedKey> readSorted() {
        boolean byValue = isByValue(request);
        var kept = new ArrayList<IndexedKey>();
        while (!pages.isFinished()) {
            var page = pages.nextKeys(
                    Long.MAX_VALUE,
                    ResponseReader.CHUNK_BYTES,
                    key -> !matches(key)
                            ? 0
                            : byValue ? key.recordBytes() : key.keyValue().getSerializedSize());
            if (byValue) page = withValues(page);
            kept.addAll(page);
            long addedBytes = heapBytes(page);
            if (kept.size() / 2 > limit(request)) {
                kept.sort(order());
                var dropped = kept.subList((int) limit(request) + 1, kept.size());
                addedBytes -= heapBytes(dropped);
                dropped.clear();
            }
            memory.accept(addedBytes);
        }
        kept.sort(order());
        // etcd 3.7 returns leases for keys_only if it sorts by value, because only then does it read the records (spec
        // RG-9).
        if (byValue && request.getKeysOnly()) {
            kept.replaceAll(
                    key -> key.with(key.keyValue().toBuilder().clearValue().build()));
        }
        return kept;
    }

    private List<IndexedKey> withValues(List<IndexedKey> keys) {
        var stored = txn.fetch(IndexedKey.records(keys)).iterator();
        var complete = new ArrayList<>(keys);
        complete.replaceAll(key -> key.with(stored.next()));
        return complete;
    }

    private static long heapBytes(List<IndexedKey> keys) {
        return keys.stream()
                .mapToLong(key -> (long) key.keyValue().getSerializedSize() + KEY_VALUE_BYTES)
                .sum();
    }

    static boolean isByKey(RangeRequest request) {
        return request.getSortTarget() == SortTarget.KEY
                || (request.getRangeEnd().isEmpty() && !isByValue(request));
    }

    /** A single key needs no sort, except to get its lease for {@code keys_only}. */
    private static boolean isByValue(RangeRequest request) {
        return request.getSortTarget() == SortTarget.VALUE
                && (!request.getRangeEnd().isEmpty() || request.getKeysOnly());
    }

    private static long limit(RangeRequest request) {
        return request.getLimit() > 0 ? request.getLimit() : Long.MAX_VALUE;
    }

    private static List<IndexedKey> first(long count, List<IndexedKey> keys) {
        return keys.size() > count ? keys.subList(0, (int) count) : keys;
    }

    /** Returns whether a request bounds the mod or create revisions of its key-values (spec RG-10). */
    public static boolean hasFilters(RangeRequest request) {
        return request.getMinModRevision() != 0
                || request.getMaxModRevision() != 0
                || request.getMinCreateRevision() != 0
                || request.getMaxCreateRevision() != 0;
    }

    private boolean matches(IndexedKey key) {
        var kv = key.keyValue();
        return within(kv.getModRevision(), request.getMinModRevision(), request.getMaxModRevision())
                && within(kv.getCreateRevision(), request.getMinCreateRevision(), request.getMaxCreateRevision());
    }

    /** Bounds are inclusive, 0 is none. */
    private static boolean within(long revision, long min, long max) {
        return (min == 0 || revision >= min) && (max == 0 || revision <= max);
    }

    /** The order NONE means ascending (spec RG-11). */
    private Comparator<IndexedKey> order() {
        var bytes = ByteString.unsignedLexicographicalComparator();
        Comparator<KeyValue> order =
                switch (request.getSortTarget()) {
                    case KEY, UNRECOGNIZED -> Comparator.comparing(KeyValue::getKey, bytes);
                    case VERSION -> Comparator.comparingLong(KeyValue::getVersion);
                    case CREATE -> Comparator.comparingLong(KeyValue::getCreateRevision);
                    case MOD -> Comparator.comparingLong(KeyValue::getModRevision);
                    case VALUE -> Comparator.comparing(KeyValue::getValue, bytes);
                };
        return Comparator.comparing(
                IndexedKey::keyValue, request.getSortOrder() == SortOrder.DESCEND ? order.reversed() : order);
    }
}
