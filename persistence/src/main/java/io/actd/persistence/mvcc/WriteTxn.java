package io.actd.persistence.mvcc;

import com.google.protobuf.ByteString;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A write transaction. All its changes share one main revision (spec R-2), and are invisible to readers until
 * {@link #commit}. Apart from the key index, its memory does not depend on the number of changes.
 */
public interface WriteTxn {
    /** Returns the store's revision before this write. */
    long beginRevision();

    /** Returns true once anything was changed (spec R-8). */
    boolean hasChanges();

    /** Returns the current key-value, including this write's changes, or null if the key is absent. */
    @Nullable
    KeyValue get(ByteString key);

    /**
     * Returns the point after the changes so far, at which a {@link ReadTxn} can read once this write is committed
     * (spec TX-9).
     */
    ReadRevision position();

    /** Adds ranges that are read for this write elsewhere to its {@link OperationCounters}. */
    void countRanges(int count);

    /** Puts a key and returns the new key-value. */
    KeyValue put(ByteString key, ByteString value, long lease);

    /** Deletes the keys of the range in ascending order, passes each to {@code deleted}, and returns their number (spec D-1). */
    long delete(KeyRange range, Consumer<ByteString> deleted);

    /** Deletes the keys of the range and returns their number. */
    default long delete(KeyRange range) {
        return delete(range, key -> {});
    }

    /**
     * Returns the changes so far, in sub revision order. Empty if they exceed about 2 MiB, in which case they must be
     * read from the history.
     */
    List<Event> events();

    /** Publishes the changes and returns the store's revision, which is incremented only if anything changed. */
    long commit();
}
