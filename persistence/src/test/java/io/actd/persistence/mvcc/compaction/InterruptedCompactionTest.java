package io.actd.persistence.mvcc.compaction;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.HistoryResult;
import io.actd.persistence.mvcc.RangeResult;
import io.actd.persistence.mvcc.RecoverableStore;
import io.actd.persistence.mvcc.RecoverableStore.Command;
import io.actd.persistence.mvcc.StoreModel.Op;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.persistence.testkit.MemoryBackend;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Crashes a compaction after each of its batches in turn, and resumes it after the restart (D11). */
final class InterruptedCompactionTest {
    private static final int WRITES = 40;
    private static final int COMPACT_AT = 30;

    /** Stands for a crash of the process. */
    private static final class SimulatedCrashException extends RuntimeException {}

    @Test
    void crashAfterAnyBatch_readsAndHashesAreUnaffected() {
        var expected = compactedWithoutCrash();
        int hash = expected.hash(0);
        for (int batches = 1; ; batches++) {
            var delegate = new MemoryBackend();
            var member = written(delegate);
            if (!crashAfter(batches, member)) {
                assertTrue(batches > 2, "the compaction was interrupted at least twice");
                break;
            }
            member.failpoints.disarm("compaction-after-batch");
            member.crash();
            assertEquals(COMPACT_AT, member.store.compactedRevision());
            assertEquals(WRITES + 1, member.store.revision());
            assertEquals(hash, member.hash(0), "before the rest is removed");
            assertSameReads(expected, member);
            member.compactAll();
            assertNull(member.store.compactor().nextRunnable());
            assertEquals(hash, member.hash(0));
            assertEquals(expected.backend.hash(), member.backend.hash());
            assertEquals(
                    expected.store.space().sizeInUseBytes(),
                    member.store.space().sizeInUseBytes());
            assertSameReads(expected, member);
        }
    }

    private static RecoverableStore compactedWithoutCrash() {
        var member = written(new MemoryBackend());
        member.compactAll();
        return member;
    }

    private static RecoverableStore written(MemoryBackend delegate) {
        var member = new RecoverableStore(delegate, same -> {
            delegate.crash();
            return same;
        });
        for (int i = 0; i < WRITES; i++) {
            var key = KeyRange.of(ByteString.copyFromUtf8("k" + i % 6), ByteString.EMPTY);
            member.apply(
                    new Command(List.of(new Op(key, i % 10 == 8 ? null : ByteString.copyFromUtf8("v" + i), 0)), 0));
        }
        member.apply(new Command(List.of(), COMPACT_AT));
        member.flush();
        return member;
    }

    /** Returns false if the compaction finished before that many batches. */
    private static boolean crashAfter(int batches, RecoverableStore member) {
        int[] left = {batches};
        member.failpoints.arm("compaction-after-batch", name -> {
            if (--left[0] == 0) throw new SimulatedCrashException();
        });
        try {
            member.compactAll();
            return false;
        } catch (SimulatedCrashException e) {
            return true;
        }
    }

    private static void assertSameReads(RecoverableStore expected, RecoverableStore member) {
        var all = KeyRange.of(ByteString.copyFrom(new byte[] {0}), ByteString.copyFrom(new byte[] {0}));
        for (long at = COMPACT_AT; at <= WRITES + 1; at++) {
            assertEquals(RangeResult.read(expected.store, all, at, 0), RangeResult.read(member.store, all, at, 0));
        }
        assertEquals(
                HistoryResult.read(expected.store, COMPACT_AT, WRITES + 1, key -> true, 1000, 100_000),
                HistoryResult.read(member.store, COMPACT_AT, WRITES + 1, key -> true, 1000, 100_000));
    }
}
