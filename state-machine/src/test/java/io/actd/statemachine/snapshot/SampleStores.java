package io.actd.statemachine.snapshot;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.testkit.MemoryBackend;
import io.actd.raft.Membership;
import io.actd.raft.SnapshotMetadata;
import io.actd.statemachine.ConsistentIndex;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

/** Random stores, and the chunks of their snapshots. */
final class SampleStores {
    static final long CLUSTER = 9;

    private SampleStores() {}

    static SnapshotMetadata metadata(long index, long term) {
        return new SnapshotMetadata(index, term, Membership.of(Set.of(), Set.of()));
    }

    /** Returns a backend with random records, applied up to the given entry. */
    static MemoryBackend random(long seed, long index, long term) {
        var random = new SplittableRandom(seed);
        var records = new WriteBatch();
        for (int i = 0; i < 40; i++) {
            var key = new byte[random.nextInt(20)];
            var value = new byte[random.nextInt(i == 7 ? 2000 : 60)];
            random.nextBytes(key);
            random.nextBytes(value);
            var buckets = new Bucket[] {Bucket.KEY, Bucket.LEASE, Bucket.ALARM, Bucket.AUTH_USERS};
            records.put(buckets[random.nextInt(buckets.length)], key, value);
        }
        meta(records, "consistent_index", index);
        meta(records, "term", term);
        var backend = new MemoryBackend();
        backend.write(records, true);
        return backend;
    }

    static void meta(WriteBatch records, String key, long value) {
        records.put(
                Bucket.META,
                key.getBytes(StandardCharsets.US_ASCII),
                ByteBuffer.allocate(Long.BYTES).putLong(value).array());
    }

    static List<SnapshotEncoder.Chunk> chunks(Backend backend, int chunkBytes) {
        var chunks = new ArrayList<SnapshotEncoder.Chunk>();
        try (var snapshot = new SnapshotEncoder(backend.view(), CLUSTER, chunkBytes)) {
            do {
                chunks.add(snapshot.next());
            } while (!chunks.getLast().last());
        }
        return chunks;
    }

    /** Returns every record as text, for comparison. */
    static List<String> records(Backend backend) {
        var hex = HexFormat.of();
        var records = new ArrayList<String>();
        for (var bucket : Bucket.values()) {
            try (var cursor = backend.scan(bucket, new byte[0], null)) {
                while (cursor.next()) {
                    records.add(bucket + " " + hex.formatHex(cursor.key()) + " " + hex.formatHex(cursor.value()));
                }
            }
        }
        return records;
    }

    static boolean isComplete(Backend backend) {
        return ConsistentIndex.read(backend).index() > 0;
    }
}
