package io.actd.persistence.mvcc;

import io.actd.protocol.EtcdError;
import io.actd.protocol.mvcc.KeyValue;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The key-values of a range at one revision.
 *
 * @param error {@link EtcdError#COMPACTED} or {@link EtcdError#FUTURE_REVISION}, or null on success
 * @param storeRevision the store's revision at the time of the read (spec H-2)
 * @param count the number of keys in the range, regardless of the limit (spec RG-7)
 * @param kvs at most {@code limit} key-values, in key order
 */
public record RangeResult(@Nullable EtcdError error, long storeRevision, long count, List<KeyValue> kvs) {}
