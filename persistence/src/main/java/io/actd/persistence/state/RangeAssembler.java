package io.actd.persistence.state;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.RangeResult;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeRequest.SortOrder;
import io.actd.protocol.api.RangeRequest.SortTarget;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.mvcc.KeyValue;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Builds a range response from key-values: filters, then sorts, then limits (spec RG-6 to RG-13). */
public final class RangeAssembler {
    private RangeAssembler() {}

    /** Returns the limit to pass to {@link io.actd.persistence.mvcc.MvccStore#range}. */
    static long fetchLimit(RangeRequest request) {
        if (request.getCountOnly()) return -1;
        return hasFilters(request) || needsSorting(request) ? 0 : Math.max(0, request.getLimit());
    }

    /** Returns the response without its header, given all key-values of the request's range in key order. */
    public static RangeResponse.Builder assemble(RangeRequest request, List<KeyValue> all) {
        long limit = fetchLimit(request);
        var fetched = limit > 0 && limit < all.size() ? all.subList(0, (int) limit) : all;
        return assemble(request, new RangeResult(null, 0, all.size(), fetched));
    }

    /** Returns the response without its header. {@code result} must have been fetched with {@link #fetchLimit}. */
    static RangeResponse.Builder assemble(RangeRequest request, RangeResult result) {
        var response = RangeResponse.newBuilder().setCount(result.count());
        if (request.getCountOnly()) return response; // spec RG-8
        var keyValues = result.kvs();
        boolean more;
        if (hasFilters(request) || needsSorting(request)) {
            if (hasFilters(request)) keyValues = filtered(request, keyValues);
            if (needsSorting(request)) keyValues = sorted(request, keyValues);
            more = request.getLimit() > 0 && keyValues.size() > request.getLimit();
            if (more) keyValues = keyValues.subList(0, (int) request.getLimit());
        } else {
            more = result.count() > keyValues.size();
        }
        return response.addAllKvs(request.getKeysOnly() ? keysOf(request, keyValues) : keyValues)
                .setMore(more);
    }

    /** Applies the filters and {@code keys_only}, but not the limit. */
    static List<KeyValue> selected(RangeRequest request, List<KeyValue> keyValues) {
        var kept = hasFilters(request) ? filtered(request, keyValues) : keyValues;
        return request.getKeysOnly() ? keysOf(request, kept) : kept;
    }

    /**
     * Spec RG-9: etcd 3.7 does not read the records for {@code keys_only}, so it returns leases only if it sorts by
     * value.
     */
    private static List<KeyValue> keysOf(RangeRequest request, List<KeyValue> keyValues) {
        boolean withLeases = request.getSortTarget() == SortTarget.VALUE;
        var keys = new ArrayList<KeyValue>(keyValues.size());
        for (KeyValue kv : keyValues) {
            // The key is copied, because it shares its array with the value.
            var key = kv.toBuilder()
                    .setKey(ByteString.copyFrom(kv.getKey().asReadOnlyByteBuffer()))
                    .clearValue();
            keys.add(withLeases ? key.build() : key.clearLease().build());
        }
        return keys;
    }

    /** Returns true if the response is sorted by anything other than the key. */
    static boolean sortsByNonKey(RangeRequest request) {
        return needsSorting(request) && request.getSortTarget() != SortTarget.KEY;
    }

    static boolean hasFilters(RangeRequest request) {
        return request.getMinModRevision() != 0
                || request.getMaxModRevision() != 0
                || request.getMinCreateRevision() != 0
                || request.getMaxCreateRevision() != 0;
    }

    private static boolean needsSorting(RangeRequest request) {
        return switch (request.getSortTarget()) {
            case KEY -> request.getSortOrder() == SortOrder.DESCEND;
            case VERSION, CREATE, MOD, VALUE -> true; // NONE means ascending here (spec RG-11)
            case UNRECOGNIZED -> false;
        };
    }

    private static List<KeyValue> filtered(RangeRequest request, List<KeyValue> keyValues) {
        var kept = new ArrayList<KeyValue>();
        for (KeyValue kv : keyValues) {
            if (within(kv.getModRevision(), request.getMinModRevision(), request.getMaxModRevision())
                    && within(kv.getCreateRevision(), request.getMinCreateRevision(), request.getMaxCreateRevision())) {
                kept.add(kv);
            }
        }
        return kept;
    }

    /** Bounds are inclusive, 0 is none (spec RG-10). */
    private static boolean within(long revision, long min, long max) {
        return (min == 0 || revision >= min) && (max == 0 || revision <= max);
    }

    static List<KeyValue> sorted(RangeRequest request, List<KeyValue> keyValues) {
        var order = order(request.getSortTarget());
        var sorted = new ArrayList<>(keyValues);
        sorted.sort(request.getSortOrder() == SortOrder.DESCEND ? order.reversed() : order);
        return sorted;
    }

    private static Comparator<KeyValue> order(SortTarget target) {
        var bytes = ByteString.unsignedLexicographicalComparator();
        return switch (target) {
            case KEY, UNRECOGNIZED -> Comparator.comparing(KeyValue::getKey, bytes);
            case VERSION -> Comparator.comparingLong(KeyValue::getVersion);
            case CREATE -> Comparator.comparingLong(KeyValue::getCreateRevision);
            case MOD -> Comparator.comparingLong(KeyValue::getModRevision);
            case VALUE -> Comparator.comparing(KeyValue::getValue, bytes);
        };
    }
}
