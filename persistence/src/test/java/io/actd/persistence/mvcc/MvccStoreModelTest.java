package io.actd.persistence.mvcc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.blob.BlobBackend;
import io.actd.persistence.backend.split.BackendFactory;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.SystemDisk;
import io.actd.persistence.mvcc.RecoverableStore.Command;
import io.actd.persistence.mvcc.StoreModel.Op;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.persistence.mvcc.revision.RevisionEvents;
import io.actd.persistence.testkit.MemoryBackend;
import io.actd.protocol.EtcdError;
import io.actd.protocol.mvcc.Event;
import io.actd.testkit.TestSize;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs random commands, flushes, crashes and compactions, and compares every read with the model. */
final class MvccStoreModelTest {
    private static final long SEEDS = Long.getLong("actd.store.seeds", TestSize.of(50L, 500L));
    private static final @Nullable Long ONE_SEED = Long.getLong("actd.store.seed");
    private static final int STEPS = 300;

    @Test
    void randomHistoriesInMemory_matchTheModel() {
        for (long seed = 1; seed <= SEEDS; seed++) {
            var delegate = new MemoryBackend();
            run(
                    ONE_SEED == null ? seed : ONE_SEED,
                    new RecoverableStore(delegate, same -> {
                        delegate.crash();
                        return same;
                    }),
                    store -> {});
        }
    }

    @Test
    void randomHistoriesWithBlobFilesAndCheckpoints_matchTheModel() {
        int restored = 0;
        for (long seed = 1; seed <= SEEDS; seed++) {
            long used = ONE_SEED == null ? seed : ONE_SEED;
            var files = new StoreFiles(new Random(used), new BlobBackend.Sizes(30, 500, 1500));
            restored += run(used, files.open(), files::saveCheckpoint).startsFromCheckpoint;
        }
        assertTrue(restored > SEEDS, restored + " starts from a checkpoint");
    }

    @Test
    void randomHistoriesOnLevelDb_matchTheModel(@TempDir Path directory) {
        var real = new Environment(Clock.system(), new SystemDisk(), new Random(1), new Failpoints());
        for (long seed = 1; seed <= 4; seed++) {
            var path = directory.resolve("db" + seed);
            run(
                    seed,
                    new RecoverableStore(real, BackendFactory.NATIVE.open(path, real), old -> {
                        old.close();
                        return BackendFactory.NATIVE.open(path, real);
                    }),
                    store -> {});
        }
    }

    private static Scenario run(long seed, RecoverableStore member, Consumer<MvccStore> saveCheckpoint) {
        var scenario = new Scenario(new Random(seed), member, saveCheckpoint);
        try {
            for (int i = 0; i < STEPS; i++) scenario.step();
            scenario.end();
            return scenario;
        } catch (RuntimeException | AssertionError e) {
            throw new AssertionError("replay with -Dactd.store.seed=" + seed, e);
        }
    }

    private static final class Scenario {
        private final Random random;
        private final RecoverableStore member;
        private final StoreModel model = new StoreModel();
        // FM-76: hashes by compacted revision, as (hash, compacted revision before).
        private final Map<Long, List<Long>> expectedHashes = new HashMap<>();
        private final Map<Long, List<Long>> keptHashes = new HashMap<>();

        private final Consumer<MvccStore> saveCheckpoint;
        int startsFromCheckpoint;

        Scenario(Random random, RecoverableStore member, Consumer<MvccStore> saveCheckpoint) {
            this.saveCheckpoint = saveCheckpoint;
            this.random = random;
            this.member = member;
        }

        void step() {
            switch (random.nextInt(23)) {
                case 0 -> member.beginFlush();
                case 1, 2 -> member.endFlush();
                case 3 -> compact();
                case 4 -> crash();
                case 5, 6, 7 -> compactSome();
                case 8, 9, 10 -> read();
                case 11 -> history();
                case 12 -> hash();
                case 13, 14 -> saveCheckpoint.accept(member.store);
                case 15 -> member.backend.stored().collectBlobs(random.nextBoolean(), () -> {});
                default -> write();
            }
        }

        void end() {
            member.compactAll();
            read();
            assertEquals(model.hash(model.revision), member.store.hashKv(0).hash());
            var stored = new ArrayList<Integer>();
            member.backend.forEach(Bucket.KEY, (key, value) -> stored.add(key.length + value.length));
            assertEquals(stored.size(), member.store.space().recordCount());
            assertEquals(
                    stored.stream().mapToLong(bytes -> bytes).sum(),
                    member.store.space().sizeInUseBytes());
            member.crash();
            var leases = model.leases();
            leases.values().removeIf(lease -> lease == 0);
            assertEquals(leases, member.leasedKeys);
            member.close();
        }

        private void write() {
            var ops = new ArrayList<Op>();
            for (int i = random.nextInt(4); i >= 0; i--) {
                if (random.nextInt(3) == 0) {
                    ops.add(new Op(range(), null, 0));
                } else {
                    var value = ByteString.copyFromUtf8("v".repeat(random.nextInt(40)));
                    ops.add(new Op(KeyRange.of(key(), ByteString.EMPTY), value, random.nextInt(3)));
                }
            }
            model.write(ops);
            member.apply(new Command(List.copyOf(ops), 0));
            assertEquals(model.revision, member.store.revision());
        }

        private void compact() {
            long at = model.revision - random.nextInt(30);
            if (at <= model.compacted) {
                assertEquals(EtcdError.COMPACTED, member.store.compact(at));
            } else {
                expectedHashes.put(at, List.of((long) model.hash(at), model.compacted));
                model.compact(at);
                member.apply(new Command(List.of(), at));
            }
            assertEquals(EtcdError.FUTURE_REVISION, member.store.compact(model.revision + 1));
            assertEquals(model.compacted, member.store.compactedRevision());
        }

        private void compactSome() {
            if (random.nextInt(4) == 0) member.flush();
            for (int steps = random.nextInt(8); steps >= 0; steps--) {
                var finished = member.compactSome(1 + random.nextInt(8));
                if (finished == null) continue;
                var expected = expectedHashes.get(finished.revision());
                keptHashes.put(finished.revision(), expected);
                var kept = member.store.compactor().hashAt(finished.revision());
                if (expected != null) {
                    assertEquals(expected.getFirst(), kept.orElseThrow().hash());
                }
            }
        }

        private void crash() {
            member.crash();
            if (member.store.checkpoint().wasLoaded()) startsFromCheckpoint++;
            // Whether a compaction is resumed or applied again decides if its hash is kept.
            expectedHashes.clear();
            keptHashes.clear();
            assertEquals(model.revision, member.store.revision());
            assertEquals(model.compacted, member.store.compactedRevision());
        }

        private void read() {
            var store = member.store;
            assertEquals(model.at(model.revision).size(), store.keyCount());
            var range = range();
            long at = model.revision + 2 - random.nextInt(40);
            assertEquals(model.range(range, model.revision).size(), store.count(range));
            assertEquals(model.at(model.revision).get(range.key()), store.get(range.key()));
            long limit = random.nextLong(5) - 1;
            var result = RangeResult.read(store, range, at, limit);
            assertEquals(model.revision, result.storeRevision());
            if (at > model.revision) {
                assertEquals(EtcdError.FUTURE_REVISION, result.error());
            } else if (at > 0 && at < model.compacted) {
                assertEquals(EtcdError.COMPACTED, result.error());
                assertNull(store.getAt(range.key(), at));
            } else {
                assertNull(result.error());
                long readAt = at <= 0 ? model.revision : at;
                var expected = model.range(range, readAt);
                assertEquals(expected.size(), result.count());
                long shown = limit < 0 ? 0 : limit == 0 ? expected.size() : Math.min(limit, expected.size());
                assertEquals(expected.subList(0, (int) shown), result.kvs());
                if (at > 0) assertEquals(model.at(at).get(range.key()), store.getAt(range.key(), at));
            }
        }

        private void history() {
            long from = Math.max(1, model.revision - random.nextInt(40));
            var range = range();
            if (from < model.compacted) {
                assertEquals(
                        EtcdError.COMPACTED,
                        HistoryResult.read(member.store, from, model.revision, range::contains, 10, 1000)
                                .error());
                return;
            }
            var expected = new ArrayList<String>();
            for (var change : model.changes) {
                if (change.main() < from || !range.contains(change.kv().getKey())) continue;
                var kv = change.deleted()
                        ? change.kv().toBuilder().setModRevision(change.main()).build()
                        : change.kv();
                expected.add(change.main() + (change.deleted() ? " DELETE " : " PUT ") + kv);
            }
            var seen = new ArrayList<String>();
            for (long next = from; next <= model.revision; ) {
                var page = HistoryResult.read(
                        member.store,
                        next,
                        model.revision,
                        range::contains,
                        1 + random.nextInt(5),
                        1 + random.nextInt(500));
                assertNull(page.error());
                for (var revision : page.revisions()) {
                    checkPrevious(revision);
                    for (Event event : revision.events()) {
                        var text = revision.revision() + " " + event.getType() + " " + event.getKv();
                        // A change overwritten in its own write, at the compacted revision: shown until removed.
                        if (revision.revision() == model.compacted && !expected.contains(text)) continue;
                        seen.add(text);
                    }
                }
                next = page.nextRevision();
            }
            assertEquals(expected, seen);
        }

        private void checkPrevious(RevisionEvents revision) {
            long at = revision.revision();
            var reader = member.store.reader().history(at, true);
            for (var event : reader.withPrevious(revision.events())) {
                boolean available = at > model.compacted && event.getKv().getCreateRevision() != at;
                var expected = available ? model.at(at - 1).get(event.getKv().getKey()) : null;
                assertEquals(expected, event.hasPrevKv() ? event.getPrevKv() : null);
                assertEquals(
                        event.getSerializedSize(),
                        reader.sizeWithPrevious(event.toBuilder().clearPrevKv().build()));
            }
        }

        private void hash() {
            long at = Math.max(1, model.revision - random.nextInt(30));
            var result = member.store.hashKv(at);
            var kept = keptHashes.get(at);
            if (kept != null) {
                assertEquals(kept, List.of((long) result.hash(), result.compactRevision()));
            } else if (at < model.compacted) {
                if (result.error() == null) return;
                assertEquals(EtcdError.COMPACTED, result.error());
            } else if (result.compactRevision() == model.compacted) {
                assertEquals(model.hash(at), result.hash());
            }
        }

        private ByteString key() {
            return ByteString.copyFromUtf8("k" + (char) ('a' + random.nextInt(12)));
        }

        private KeyRange range() {
            return switch (random.nextInt(4)) {
                case 0 -> KeyRange.of(key(), ByteString.EMPTY);
                case 1 -> KeyRange.of(key(), ByteString.copyFrom(new byte[] {0}));
                default -> KeyRange.of(key(), key());
            };
        }
    }
}
