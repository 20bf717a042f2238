package io.actd.persistence.mvcc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.mvcc.RecoverableStore.Command;
import io.actd.persistence.mvcc.StoreModel.Op;
import io.actd.persistence.mvcc.compaction.PhysicalCompaction;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.persistence.mvcc.revision.KeyValueDecoder;
import io.actd.persistence.mvcc.revision.RevisionKeys;
import io.actd.persistence.testkit.MemoryBackend;
import io.actd.protocol.EtcdError;
import io.actd.protocol.mvcc.Event;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

/** Checks individual statements of the specification against the store. */
final class MvccStoreTest {
    private final MemoryBackend delegate = new MemoryBackend();
    private final RecoverableStore member = new RecoverableStore(delegate, same -> {
        delegate.crash();
        return same;
    });

    @Test
    void hashKv_givesTheReferenceHashes() {
        // spec MT-15
        assertEquals(1084519789, Integer.toUnsignedLong(member.hash(1)));
        put("foo", "bar");
        assertEquals(3305255506L, Integer.toUnsignedLong(member.hash(2)));
        put("foo", "baz");
        assertEquals(2020292994, Integer.toUnsignedLong(member.hash(3)));
        delete("foo");
        assertEquals(3153096970L, Integer.toUnsignedLong(member.hash(4)));
        assertEquals(3305255506L, Integer.toUnsignedLong(member.hash(2)));
        assertEquals(-1, member.store.hashKv(0).compactRevision());
        assertEquals(EtcdError.FUTURE_REVISION, member.store.hashKv(5).error());
        for (int before : new int[] {-1, -7}) { // of nothing (seen with etcd 3.7.1)
            assertEquals(before, member.store.hashKv(before).hashRevision());
            assertEquals(1084519789, member.store.hashKv(before).hash());
        }
    }

    @Test
    void hashKvAtACompactedRevision_isTheOneTakenThen() {
        // spec FM-76
        put("foo", "bar");
        put("foo", "baz");
        long before = member.hash(3);
        compact(3);
        assertEquals(3, member.store.hashKv(3).compactRevision());
        member.compactAll();
        assertEquals(before, member.store.hashKv(3).hash());
        assertEquals(-1, member.store.hashKv(3).compactRevision());
        assertEquals(3, member.store.hashKv(0).compactRevision());
        put("foo", "2");
        compact(4);
        member.compactAll();
        assertEquals(3, member.store.hashKv(4).compactRevision());
        assertNull(member.store.hashKv(3).error());
    }

    @Test
    void keysWithRecentHistory_areFoundWithoutVisitingMostOthers() {
        for (int i = 0; i < 5000; i++) put("key" + i, "v");
        for (int i = 0; i < 5000; i += 50) put("key" + i, "earlier");
        long revision = member.store.revision();
        put("key1234", "recent");
        delete("key4321");
        var visited = new ArrayList<String>();
        var all = member.store.index().keys(KeyRange.ofPrefix(ByteString.EMPTY));
        for (var keys = all.ascendingWithHistoryAfter(revision); keys.next(); ) {
            visited.add(new String(keys.key(), StandardCharsets.UTF_8));
        }
        assertTrue(visited.containsAll(List.of("key1234", "key4321")));
        assertTrue(visited.size() < 500, visited.size() + " keys");
    }

    @Test
    void incrementalHashBeforeACompaction_equalsHashKvAfterIt() {
        for (int i = 0; i < 200; i++) {
            put("foo" + i % 7, "bar" + i);
            if (i % 5 == 0) delete("foo" + i % 3);
        }
        long at = member.store.revision();
        for (long compacted = 100; compacted < at; compacted += 7) {
            var before = member.store.compactor().incrementalHash(at, compacted);
            while (before.step()) {}
            compact(compacted);
            member.compactAll();
            assertEquals(OptionalInt.of(member.store.hashKv(at).hash()), before.value());
        }
    }

    @Test
    void incrementalHashDuringWrites_equalsHashKv() { // spec FM-75
        for (int i = 0; i < 50; i++) put("foo" + i % 7, "bar" + i);
        long at = member.store.revision();
        int whole = member.store.hashKv(at).hash();
        var run = member.store.compactor().incrementalHash(at, -1);
        for (int i = 0; i < 10; i++) put("foo" + i % 7, "later");
        assertTrue(run.value().isEmpty());
        while (run.step()) {}
        assertEquals(OptionalInt.of(whole), run.value());
        compact(at);
        assertTrue(run.value().isEmpty());
        assertFalse(member.store.compactor().incrementalHash(at, -1).step());
    }

    @Test
    void hashKvOfTheNewestRevision_isNotTheOneTakenAtACompactionToZero() {
        // spec MT-15
        assertNull(member.store.compact(0));
        member.flush();
        member.compactAll();
        put("foo", "bar");
        assertEquals(member.store.hashKv(2).hash(), member.store.hashKv(0).hash());
        assertEquals(2, member.store.hashKv(0).hashRevision());
    }

    @Test
    void putAndDeleteBeforeAFlush_leaveNothingToRead() {
        // D10
        put("a", "1");
        delete("a");
        assertEquals(0, RangeResult.read(member.store, single("a"), 0, 0).count());
        member.beginFlush();
        assertEquals(0, RangeResult.read(member.store, single("a"), 0, 0).count());
        member.endFlush();
        assertEquals(0, RangeResult.read(member.store, single("a"), 0, 0).count());
        assertEquals(
                "1",
                RangeResult.read(member.store, single("a"), 2, 0)
                        .kvs()
                        .getFirst()
                        .getValue()
                        .toStringUtf8());
    }

    @Test
    void killedBeforeACompactionIsMarkedFinished_keepsTheRevision() {
        // D11, spec R-9: everything is deleted, so no record is left from which to derive the revision.
        put("a", "1");
        delete("a");
        put("b", "1");
        delete("b");
        put("c", "1");
        delete("c");
        compact(7);
        member.flush();
        member.failpoints.arm("compaction-before-finish", name -> {
            throw new IllegalStateException(name);
        });
        var run = dueRun();
        var crash = assertThrows(IllegalStateException.class, () -> {
            while (run.step(2)) {}
        });
        assertEquals("compaction-before-finish", crash.getMessage());
        member.failpoints.disarm("compaction-before-finish");
        member.crash();
        assertEquals(7, member.store.revision());
        assertEquals(7, member.store.compactedRevision());
        member.compactAll();
        assertNull(member.store.compactor().nextRunnable());
        member.crash();
        assertEquals(7, member.store.revision());
        assertEquals(7, member.store.compactedRevision());
    }

    @Test
    void deletionAtExactlyTheCompactedRevision_isStillInTheHistory() {
        // W5, W6, spec C-4
        put("a", "1");
        delete("a");
        put("b", "1");
        compact(3);
        member.compactAll();
        member.crash();
        var page = HistoryResult.read(member.store, 3, 4, key -> true, 100, 1000);
        assertNull(page.error());
        assertEquals(5, page.nextRevision());
        assertEquals(2, page.revisions().size());
        var deleted = page.revisions().getFirst().events().getFirst();
        assertEquals(Event.EventType.DELETE, deleted.getType());
        assertEquals(KeyValueDecoder.deleted(key("a"), 3), deleted.getKv());
        assertEquals(
                EtcdError.COMPACTED,
                HistoryResult.read(member.store, 2, 4, key -> true, 100, 1000).error());
    }

    @Test
    void writeInProgress_readsItsOwnChangesWhileOthersDoNot() {
        put("a", "1");
        var txn = member.store.write();
        assertFalse(txn.hasChanges());
        var before = txn.position();
        txn.put(key("b"), key("2"), 0);
        var between = txn.position();
        assertEquals(2, txn.delete(all()));
        assertNull(txn.get(key("a")));
        assertEquals(List.of("a"), keys(RangeResult.read(member.store, all(), 0, 0)));
        var committed = Objects.requireNonNull(txn.commitWithEvents());
        assertEquals(3, committed.events().size());
        assertEquals(3, committed.revision());
        try (var read = member.store.reader().read(2)) { // spec TX-9
            assertEquals(1, read.range(all(), before, false).count());
            assertEquals(2, read.range(all(), between, false).count());
        }
        assertEquals(0, RangeResult.read(member.store, all(), 0, 0).count());
        assertEquals(0, member.store.keyCount());
    }

    @Test
    void writeWithoutChange_usesNoRevision() {
        // spec R-3
        var txn = member.store.write();
        assertEquals(0, txn.delete(all()));
        assertEquals(1, txn.commit());
        assertEquals(1, member.store.revision());
    }

    @Test
    void compactOutOfBounds_isRejected() {
        // spec C-1
        assertEquals(EtcdError.COMPACTED, member.store.compact(-1));
        assertEquals(EtcdError.FUTURE_REVISION, member.store.compact(2));
        assertNull(member.store.compact(0));
        assertEquals(EtcdError.COMPACTED, member.store.compact(0));
        assertNull(member.store.compact(1));
        assertNull(member.store.compactor().nextRunnable(), "not flushed yet");
        member.flush();
        assertEquals(0, dueRun().revision());
        member.compactAll();
        assertNull(member.store.compactor().nextRunnable());
    }

    @Test
    void load_reportsLiveKeysWithLeases() {
        // spec FM-66
        member.apply(new Command(List.of(new Op(single("a"), key("1"), 7), new Op(single("b"), key("1"), 8)), 0));
        member.apply(new Command(List.of(new Op(single("b"), key("2"), 0), new Op(single("c"), key("1"), 9)), 0));
        delete("c");
        member.flush();
        member.crash();
        assertEquals(Map.of(key("a"), 7L), member.leasedKeys);
        assertEquals(2, member.store.keyCount());
        assertEquals(
                2,
                RangeResult.read(member.store, single("b"), 0, 0)
                        .kvs()
                        .getFirst()
                        .getVersion());
    }

    @Test
    void recordWithoutValue_isARevisionButNoKey() {
        // spec FM-65: left by snapshot restore --bump-revision
        var bump = new WriteBatch();
        bump.put(Bucket.KEY, RevisionKeys.put(1_000_000, 0), new byte[0]);
        delegate.write(bump, true);
        member.crash();
        assertEquals(1_000_000, member.store.revision());
        assertEquals(0, RangeResult.read(member.store, all(), 0, 0).count());
        assertEquals(
                new HistoryResult(null, List.of(), 1_000_001),
                HistoryResult.read(member.store, 1_000_000, 1_000_000, key -> true, 10, 10));
        put("a", "1");
        compact(1_000_001);
        member.compactAll();
        assertEquals(List.of("a"), keys(RangeResult.read(member.store, all(), 0, 0)));
    }

    @Test
    void bytesInUse_shrinkWithCompactionAndSurviveRestart() {
        for (int i = 0; i < 50; i++) put("a", "v".repeat(100));
        long before = member.store.space().sizeInUseBytes();
        compact(51);
        member.compactAll();
        long after = member.store.space().sizeInUseBytes();
        assertTrue(after < before / 40, before + " -> " + after);
        member.crash();
        assertEquals(after, member.store.space().sizeInUseBytes());
    }

    @Test
    void sameCommandsFlushedAtDifferentMoments_giveTheSameHashes() {
        var other = new RecoverableStore(new MemoryBackend(), same -> same);
        for (int i = 0; i < 60; i++) {
            var command = i % 20 == 19
                    ? new Command(List.of(), i - 5)
                    : new Command(
                            List.of(
                                    i % 7 == 6
                                            ? new Op(single("k" + i % 5), null, 0)
                                            : new Op(single("k" + i % 5), key("v" + i), 0)),
                            0);
            member.apply(command);
            other.apply(command);
            if (i % 3 == 0) member.compactAll();
            if (i % 10 == 0) other.beginFlush();
            assertEquals(member.hash(0), other.hash(0), "after command " + i);
        }
        member.compactAll();
        other.compactAll();
        assertEquals(member.hash(0), other.hash(0));
        assertEquals(member.backend.hash(), other.backend.hash()); // spec FM-77
        int hash = member.hash(0);
        member.crash();
        assertEquals(hash, member.hash(0));
    }

    @Test
    void largeRange_comesBackWholeAndInOrder() {
        for (int i = 0; i < 500; i++) put("k" + (i * 37) % 500, "v" + i);
        member.flush();
        member.crash();
        for (int i = 0; i < 20; i++) put("k" + i, "new");
        var result = RangeResult.read(member.store, all(), 0, 0);
        assertEquals(500, result.count());
        assertEquals(keys(result).stream().sorted().toList(), keys(result));
        assertEquals(result.kvs(), RangeResult.read(member.store, all(), 0, 0).kvs());
    }

    private PhysicalCompaction dueRun() {
        return Objects.requireNonNull(member.store.compactor().nextRunnable());
    }

    private void put(String key, String value) {
        member.apply(new Command(List.of(new Op(single(key), key(value), 0)), 0));
    }

    private void delete(String key) {
        member.apply(new Command(List.of(new Op(single(key), null, 0)), 0));
    }

    private void compact(long revision) {
        member.apply(new Command(List.of(), revision));
    }

    private static List<String> keys(RangeResult result) {
        return result.kvs().stream().map(kv -> kv.getKey().toStringUtf8()).toList();
    }

    private static KeyRange all() {
        var open = ByteString.copyFrom(new byte[] {0});
        return KeyRange.of(open, open);
    }

    private static KeyRange single(String key) {
        return KeyRange.of(key(key), ByteString.EMPTY);
    }

    private static ByteString key(String text) {
        return ByteString.copyFromUtf8(text);
    }
}
