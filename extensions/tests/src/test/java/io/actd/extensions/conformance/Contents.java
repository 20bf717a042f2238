package io.actd.extensions.conformance;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.actd.extensions.Extensions;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.bbolt.BoltFile;
import io.actd.protocol.api.HashKVResponse;
import io.actd.protocol.api.StatusResponse;
import io.actd.statemachine.StateExtension.NamedBucket;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The replicated state of a member: the records of every bucket, except for what changes without a request. */
record Contents(long revision, Map<Bucket, List<?>> buckets) {
    /** The field of a lease record that checkpoints update. */
    private static final int REMAINING_TTL = 3;

    static Contents of(Path snapshot, StatusResponse status, HashKVResponse keys) throws IOException {
        var buckets = new EnumMap<Bucket, List<?>>(Bucket.class);
        // A compaction removes records in the background, and the leader sets the cluster's version.
        buckets.put(
                Bucket.KEY,
                List.of(
                        keys.getHash(),
                        keys.getCompactRevision(),
                        keys.getHeader().getRevision()));
        buckets.put(Bucket.CLUSTER, List.of(status.getDowngradeInfo()));
        buckets.put(Bucket.META, List.of());
        try (var file = BoltFile.open(snapshot)) {
            for (var named : NamedBucket.all(Extensions.state())) {
                var bucket = named.bucket();
                if (buckets.containsKey(bucket)) continue;
                var records = new ArrayList<Object>();
                file.read(
                        named.name(),
                        (key, value) -> records.add(List.of(
                                ByteString.copyFrom(key),
                                bucket == Bucket.LEASE ? lease(value) : ByteString.copyFrom(value))));
                buckets.put(bucket, records);
            }
        }
        return new Contents(status.getHeader().getRevision(), buckets);
    }

    private static UnknownFieldSet lease(byte[] record) {
        try {
            return UnknownFieldSet.newBuilder()
                    .mergeFrom(record)
                    .clearField(REMAINING_TTL)
                    .build();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    int leases() {
        return buckets.get(Bucket.LEASE).size();
    }

    /** Returns the buckets that differ, in a mutable set. */
    Set<Bucket> changedSince(Contents before) {
        var changed = EnumSet.allOf(Bucket.class);
        changed.removeIf(bucket -> buckets.get(bucket).equals(before.buckets.get(bucket)));
        return changed;
    }
}
