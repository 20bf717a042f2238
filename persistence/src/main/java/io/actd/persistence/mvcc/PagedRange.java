package io.actd.persistence.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import io.actd.protocol.mvcc.KeyValue;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A range that is read page by page at one revision. Between pages it holds only the last key, and no part of the
 * index.
 *
 * <p>Not thread-safe. All methods throw {@link ReadCompactedException} as described in {@link ReadTxn}.
 */
public final class PagedRange {
    /**
     * The size of the first key-values of a range.
     *
     * @param keyValues how many there are
     * @param fieldBytes their length as a repeated protobuf field with a tag of one byte
     * @param maxRecordBytes the length of the largest one
     */
    public record Size(long keyValues, long fieldBytes, int maxRecordBytes) {}

    /** This many key-values, encoded as a repeated protobuf field. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    public record EncodedPage(int keyValues, byte[] bytes) {}

    private final ReadTxn txn;
    private final KeyRange range;
    private final ReadRevision revision;
    private final boolean descending;
    private @Nullable ByteString lastKey;
    private boolean finished;

    PagedRange(ReadTxn txn, KeyRange range, ReadRevision revision, boolean descending) {
        this.txn = txn;
        this.range = range;
        this.revision = revision;
        this.descending = descending;
    }

    /** Returns the number of keys in the whole range (spec RG-7). Reads only the index. */
    public long count() {
        long count = txn.index().slice(range).count(revision);
        txn.validate();
        return count;
    }

    /** Returns the size of the first {@code limit} key-values of the whole range. Reads only the index. */
    public Size size(long limit) {
        long found = 0;
        long bytes = 0;
        int maxRecordBytes = 0;
        for (var keys = cursor(txn.index().slice(range)); found < limit && keys.next(); ) {
            var history = keys.history();
            int at = revision.liveIn(history);
            if (at < 0) continue;
            int recordBytes = history.recordBytes(at);
            found++;
            bytes += 1L + CodedOutputStream.computeUInt32SizeNoTag(recordBytes) + recordBytes;
            maxRecordBytes = Math.max(maxRecordBytes, recordBytes);
        }
        txn.validate();
        return new Size(found, bytes, maxRecordBytes);
    }

    /**
     * Returns the next page of key-values, which ends with the one that reaches {@code maxBytes}. Returns an empty list at the end of
     * the range. Blocking I/O.
     */
    public List<KeyValue> next(long maxBytes) {
        return validated(txn.keyValueReader().getAll(select(Long.MAX_VALUE, maxBytes)));
    }

    /** Like {@link #next}, but returns at most {@code maxKeyValues}, as the protobuf field with this number. */
    public EncodedPage nextEncoded(int field, long maxKeyValues, long maxBytes) {
        var page = select(maxKeyValues, maxBytes);
        return new EncodedPage(page.size(), validated(txn.keyValueReader().getEncoded(page, field)));
    }

    private <T> T validated(@Nullable T page) {
        txn.validate();
        if (page == null) throw MvccStore.missingRecord(revision.main());
        return page;
    }

    private RangeSelection select(long maxRecords, long maxBytes) {
        var page = new RangeSelection();
        if (finished) return page;
        long bytes = 0;
        var index = txn.index();
        var keys = cursor(
                index.slice(lastKey == null ? range : descending ? range.before(lastKey) : range.after(lastKey)));
        finished = true;
        while (keys.next()) {
            var history = keys.history();
            int at = revision.liveIn(history);
            if (at < 0) continue;
            page.add(history, at);
            bytes += history.recordBytes(at);
            if (page.size() >= maxRecords || bytes >= maxBytes) {
                lastKey = ByteString.copyFrom(keys.key());
                finished = lastKey.equals(range.key()) && (descending || range.isSingle());
                break;
            }
        }
        return page;
    }

    private KeySlice.Cursor cursor(KeySlice slice) {
        return descending ? slice.descending() : slice.ascending();
    }
}
