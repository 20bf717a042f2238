package io.actd.persistence.mvcc;

import io.actd.protocol.EtcdError;
import io.actd.protocol.mvcc.KeyValue;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Pairs of a range at one revision.
 *
 * @param error {@link EtcdError#COMPACTED} or {@link EtcdError#FUTURE_REVISION}, else null
 * @param storeRevision store revision when the read was done (spec H-2)
 * @param count keys in the range at that revision, whatever the limit (spec RG-7)
 * @param kvs at most limit pairs, ascending by key
 */
public record RangeResult(@Nullable EtcdError error, long storeRevision, long count, List<KeyValue> kvs) {}
