package io.actd.state;

import com.google.protobuf.CodedOutputStream;
import io.actd.mvcc.KeyRange;
import io.actd.mvcc.MvccStore;
import io.actd.mvcc.PagedRange;
import io.actd.protocol.Refusal;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeRequest.SortOrder;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.mvcc.KeyValue;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The answer to a range that is read while it is sent: in parts whose encodings, one behind the other, are the encoding of the
 * whole {@link RangeResponse}. Its memory does not grow with the range.
 *
 * <p>One thread at a time. Must be closed, for compactions wait for it.
 */
public final class LongRange implements AutoCloseable {
    /** Bytes read at a time while only the length is computed. */
    private static final long MEASURED_BYTES = 256 << 10;

    private final RangeRequest request;
    private final PagedRange pages;
    private final RangeResponse head;
    private final RangeResponse tail;
    private final long pairs;
    private final long pairBytes;
    private long sent;
    private boolean begun;
    private boolean ended;

    private LongRange(
            RangeRequest request, PagedRange pages, long pairs, long pairBytes, boolean more, Headers headers) {
        this.request = request;
        this.pages = pages;
        this.pairs = pairs;
        this.pairBytes = pairBytes;
        this.head = RangeResponse.newBuilder()
                .setHeader(headers.at(pages.storeRevision()))
                .build();
        this.tail =
                RangeResponse.newBuilder().setMore(more).setCount(pages.count()).build();
    }

    /** Whether the pairs come in the order of their keys, either way: other ranges can not be sent while they are read. */
    static boolean suits(RangeRequest request) {
        return !request.getRangeEnd().isEmpty() && !request.getCountOnly() && !RangeAssembler.sortsPairs(request);
    }

    /** If the request leaves pairs out or shortens them, all pairs are first read once to learn the length of the answer. */
    static LongRange open(MvccStore store, RangeRequest request, Headers headers) {
        var whole = !RangeAssembler.hasFilters(request) && !request.getKeysOnly();
        var pages = pages(store, request, request.getRevision());
        if (whole || pages.refusal() != null) {
            return new LongRange(
                    request, pages, pages.pairs(), pages.fieldBytes(), pages.count() > pages.pairs(), headers);
        }
        long most = request.getLimit() > 0 ? request.getLimit() : Long.MAX_VALUE;
        long found = 0;
        long bytes = 0;
        try (pages) {
            for (var page = pages.next(MEASURED_BYTES); !page.isEmpty(); page = pages.next(MEASURED_BYTES)) {
                for (var pair : RangeAssembler.selected(request, page)) {
                    if (found++ < most) bytes += fieldBytes(pair);
                }
            }
            boolean more = RangeAssembler.hasFilters(request) ? found > most : pages.count() > found;
            // Begun before the first ends, so that no compaction comes between.
            return new LongRange(
                    request, pages(store, request, pages.revision()), Math.min(found, most), bytes, more, headers);
        }
    }

    private static PagedRange pages(MvccStore store, RangeRequest request, long revision) {
        var range = KeyRange.of(request.getKey(), request.getRangeEnd());
        long limit = RangeAssembler.hasFilters(request) ? 0 : Math.max(0, request.getLimit());
        return store.pages(range, revision, limit, request.getSortOrder() == SortOrder.DESCEND);
    }

    private static long fieldBytes(KeyValue pair) {
        return CodedOutputStream.computeMessageSize(RangeResponse.KVS_FIELD_NUMBER, pair);
    }

    /** Null if the range can be read; else there are no parts. */
    public @Nullable Refusal refusal() {
        return pages.refusal();
    }

    /** Length of the whole encoding. */
    public long sizeBytes() {
        return head.getSerializedSize() + pairBytes + tail.getSerializedSize();
    }

    /**
     * The next part, made of stored pairs of about so many bytes; null at the end. Blocking I/O. Throws {@link
     * io.actd.mvcc.ReadOvertaken} if it took too long, and {@link io.actd.environment.engine.BackendClosed} if the store was
     * replaced or closed meanwhile.
     */
    public @Nullable RangeResponse next(long storedBytes) {
        if (ended) return null;
        var part = begun ? RangeResponse.newBuilder() : head.toBuilder();
        begun = true;
        List<KeyValue> page = sent < pairs ? pages.next(storedBytes) : List.of();
        if (page.isEmpty()) {
            ended = true;
            return part.mergeFrom(tail).build();
        }
        for (var pair : RangeAssembler.selected(request, page)) {
            if (sent++ < pairs) part.addKvs(pair);
        }
        return part.build();
    }

    /** As {@link #next}, encoded. Pairs that are sent as they are stored are only copied. */
    public byte @Nullable [] nextEncoded(long storedBytes) {
        if (RangeAssembler.hasFilters(request) || request.getKeysOnly()) {
            var part = next(storedBytes);
            return part == null ? null : part.toByteArray();
        }
        if (ended) return null;
        var rows = pages.nextRows(storedBytes);
        ended = rows.isEmpty();
        var first = begun ? RangeResponse.getDefaultInstance() : head;
        begun = true;
        return encoded(first, rows, ended ? tail : RangeResponse.getDefaultInstance());
    }

    private static byte[] encoded(RangeResponse first, List<byte[]> rows, RangeResponse last) {
        int size = first.getSerializedSize() + last.getSerializedSize();
        for (byte[] row : rows) size += CodedOutputStream.computeByteArraySize(RangeResponse.KVS_FIELD_NUMBER, row);
        byte[] bytes = new byte[size];
        var out = CodedOutputStream.newInstance(bytes);
        try {
            first.writeTo(out);
            for (byte[] row : rows) out.writeByteArray(RangeResponse.KVS_FIELD_NUMBER, row);
            last.writeTo(out);
        } catch (IOException e) {
            throw new IllegalStateException("a part did not fit the size it announced", e);
        }
        out.checkNoSpaceLeft();
        return bytes;
    }

    @Override
    public void close() {
        pages.close();
    }
}
