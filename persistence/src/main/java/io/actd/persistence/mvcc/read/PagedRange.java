package io.actd.persistence.mvcc.read;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.persistence.mvcc.index.KeySlice;
import io.actd.persistence.mvcc.index.ReadRevision;
import io.actd.protocol.mvcc.KeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToIntFunction;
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
     * @param fieldBytes their length as a repeated protobuf field with a tag of one byte
     * @param maxRecordBytes the length of the largest one
     */
    public record Size(long fieldBytes, int maxRecordBytes) {
        /** Returns what a key-value of this length adds to the field. */
        public static long fieldBytesOf(int recordBytes) {
            return 1L + CodedOutputStream.computeUInt32SizeNoTag(recordBytes) + recordBytes;
        }
    }

    /** What a key counts at least in {@link #nextKeys}. It bounds the time and the objects of a page. */
    private static final int MIN_KEY_BYTES = 128;

    /** Reading whole files pays off for a range that has one in this many of the store's bytes. */
    private static final int READ_AROUND_FRACTION = 8;

    private final ReadTxn txn;
    private final KeyRange range;
    private final ReadRevision revision;
    private final boolean descending;
    private @Nullable ByteString lastKey;
    /** The live keys that the pages have passed. */
    private long visited;

    private boolean finished;

    PagedRange(ReadTxn txn, KeyRange range, ReadRevision revision, boolean descending) {
        this.txn = txn;
        this.range = range;
        this.revision = revision;
        this.descending = descending;
    }

    /** Returns the number of keys in the whole range (spec RG-7). Reads only the index. */
    public long count() {
        return finished ? visited : txn.validated(txn.reader.index.slice(range).count(revision));
    }

    /** Returns the size of the first {@code limit} key-values of the whole range. Reads only the index. */
    public Size size(long limit) {
        long found = 0;
        long bytes = 0;
        int maxRecordBytes = 0;
        for (var keys = cursor(range); found < limit && keys.next(); ) {
            var history = keys.history();
            int at = revision.liveIn(history);
            if (at < 0) continue;
            found++;
            bytes += Size.fieldBytesOf(history.recordBytes(at));
            maxRecordBytes = Math.max(maxRecordBytes, history.recordBytes(at));
        }
        return txn.validated(new Size(bytes, maxRecordBytes));
    }

    /** Returns true if a page has reached the end of the range. Otherwise the next page may still be empty. */
    public boolean isFinished() {
        return finished;
    }

    /**
     * Returns the next page of key-values, which ends with the one that reaches {@code maxBytes}. Returns an empty list
     * at the end of the range. Blocking I/O.
     */
    public List<KeyValue> next(long maxBytes) {
        return next(Long.MAX_VALUE, maxBytes);
    }

    /** Like {@link #next(long)}, but all pages together have at most {@code limit} key-values. */
    public List<KeyValue> next(long limit, long maxBytes) {
        return txn.fetch(select(limit, maxBytes));
    }

    /**
     * Like {@link #next(long, long)}, for the repeated protobuf field with this number. The records are read when it is
     * written.
     */
    public Encoding nextEncoded(int field, long limit, long maxBytes) {
        return txn.encode(field, select(limit, maxBytes));
    }

    /**
     * Like {@link #next(long)}, but returns only what the index has. It reads a record only for a key that was deleted
     * after the revision of this range. A page may be empty before the end of the range, because the keys that are left
     * out count too.
     *
     * @param limit the most keys of this page, at least 1
     * @param size returns the bytes that a key counts, or 0 to leave it out
     */
    public List<IndexedKey> nextKeys(long limit, long maxBytes, ToIntFunction<IndexedKey> size) {
        var page = new ArrayList<IndexedKey>();
        if (finished) return page;
        finished = true;
        long bytes = 0;
        var keys = rest();
        while (keys.next()) {
            var history = keys.history();
            int at = revision.liveIn(history);
            if (at < 0) continue;
            visited++;
            var key = IndexedKey.of(keys.key(), history, at, txn);
            int keyBytes = size.applyAsInt(key);
            if (keyBytes > 0) page.add(key);
            bytes += Math.max(keyBytes, IndexedKey.isInIndex(history, at) ? MIN_KEY_BYTES : key.recordBytes());
            if (page.size() == limit || bytes >= maxBytes) {
                endPage(keys);
                break;
            }
        }
        return txn.validated(page);
    }

    /** Returns the keys after the last full page of an ascending range. */
    public KeyRange remaining() {
        return lastKey == null ? range : range.after(lastKey);
    }

    /** Starts again at the first page. */
    public void rewind() {
        lastKey = null;
        visited = 0;
        finished = false;
    }

    private RangeSelection select(long limit, long maxBytes) {
        var page = new RangeSelection();
        if (finished || visited >= limit) return page;
        finished = true;
        if (range.isSingle()) {
            if (page.addIfLive(txn.reader.index.get(range.key().toByteArray()), revision)) visited++;
            return page;
        }
        var keys = rest();
        while (keys.next()) {
            if (page.addIfLive(keys.history(), revision) && (++visited == limit || page.bytes() >= maxBytes)) {
                endPage(keys);
                if (page.size() > 1) setReadOptions(page);
                break;
            }
        }
        return page;
    }

    /** Decides how a page is read, from an estimate of the size of the whole range. */
    private void setReadOptions(RangeSelection page) {
        long rangeBytes = txn.reader.index.slice(range).count(Long.MAX_VALUE) * (page.bytes() / page.size());
        // A larger range would displace the records that other clients read, and its own before they are read again.
        page.fillsCache = rangeBytes <= txn.reader.records.cache().capacityBytes() / 2;
        page.readsAround = !page.fillsCache && rangeBytes >= txn.reader.space.sizeInUseBytes() / READ_AROUND_FRACTION;
    }

    private KeySlice.Cursor rest() {
        return cursor(lastKey == null ? range : descending ? range.before(lastKey) : range.after(lastKey));
    }

    private void endPage(KeySlice.Cursor keys) {
        lastKey = ByteString.copyFrom(keys.key());
        finished = range.isSingle() || (descending && lastKey.equals(range.key()));
    }

    private KeySlice.Cursor cursor(KeyRange keys) {
        var slice = txn.reader.index.slice(keys);
        return descending ? slice.descending() : slice.ascending();
    }
}
