package io.actd.persistence.mvcc;

import com.google.protobuf.ByteString;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One write: all its changes share one main revision (spec R-2). Invisible to readers until {@link #commit}. Apart from the key index,
 * its memory does not depend on how much it changes.
 */
public interface WriteTxn {
    /** Store revision before this write. */
    long beginRevision();

    /** True once anything was changed (spec R-8). */
    boolean hasChanges();

    /** The present pair, own changes included; null if absent. */
    @Nullable
    KeyValue get(ByteString key);

    /** The point after the changes so far, at which a {@link ReadTxn} can read once this write has ended (spec TX-9). */
    ReadRevision position();

    /** Adds ranges that are read for this write elsewhere to its {@link OperationCounters}. */
    void countRanges(int count);

    /** Puts and returns the new pair. */
    KeyValue put(ByteString key, ByteString value, long lease);

    /** Deletes the keys of the range in ascending order, passes each to {@code deleted}, and returns their number (spec D-1). */
    long delete(KeyRange range, Consumer<ByteString> deleted);

    default long delete(KeyRange range) {
        return delete(range, key -> {});
    }

    /** Changes so far, in order of sub revision. Empty if they take more than about 2 MiB: they must then be read from the history. */
    List<Event> events();

    /** Makes the changes readable; returns the store revision, which is one higher if anything changed. */
    long commit();
}
