package io.actd.extensions.quota;

import static io.actd.statemachine.StateMachineFixture.command;
import static io.actd.statemachine.StateMachineFixture.errorOf;
import static io.actd.statemachine.TestRequests.bytes;
import static io.actd.statemachine.TestRequests.delete;
import static io.actd.statemachine.TestRequests.everything;
import static io.actd.statemachine.TestRequests.op;
import static io.actd.statemachine.TestRequests.put;
import static io.actd.statemachine.TestRequests.txn;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.PutOptions;
import io.actd.protocol.extension.Quota;
import io.actd.protocol.extension.QuotaSetRequest;
import io.actd.protocol.extension.QuotaUsage;
import io.actd.statemachine.ApplyResult;
import io.actd.statemachine.RandomCommands;
import io.actd.statemachine.StateMachineFixture;
import io.actd.statemachine.kv.Compact;
import io.actd.statemachine.operation.Operation;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Quotas of prefixes. */
class QuotaTest {
    private final StateMachineFixture machine = new StateMachineFixture(new QuotaExtension());

    @AfterEach
    void close() {
        machine.close();
    }

    private ApplyResult set(String prefix, long maxKeys, long maxBytes) {
        var quota =
                Quota.newBuilder().setPrefix(bytes(prefix)).setMaxKeys(maxKeys).setMaxBytes(maxBytes);
        return machine.apply(command().setQuotaSet(QuotaSetRequest.newBuilder().setQuota(quota)));
    }

    private void assertExceeded(String detail, InternalRaftRequest.Builder command) {
        long revision = machine.state().store().revision();
        assertEquals(
                new Outcome.Failure(EtcdError.QUOTA_EXCEEDED, detail),
                machine.apply(command).outcome());
        assertEquals(revision, machine.state().store().revision());
    }

    @Test
    void nestedQuotas_eachLimitApplies() {
        set("t/", 2, 0);
        set("t/a/", 0, 10);
        machine.put("t/a/1", "12345");
        assertExceeded("prefix \"t/a/\" is limited to 10 bytes", command().setPut(put("t/a/1", "123456")));
        machine.put("t/b", "123456");
        assertExceeded("prefix \"t/\" is limited to 2 keys", command().setPut(put("t/c", "")));
        machine.put("u", "");
        set("t/", 0, 0);
        machine.reopen();
        machine.put("t/c", "");
        assertExceeded("prefix \"t/a/\" is limited to 10 bytes", command().setPut(put("t/a/2", "")));
    }

    @Test
    void quotaOfAPrefix_makesItsCreationAndCompactionsLong() {
        var quota = Quota.newBuilder().setPrefix(bytes("a"));
        var remove = QuotaSetRequest.newBuilder().setQuota(quota).build();
        var create = QuotaSetRequest.newBuilder().setQuota(quota.setMaxKeys(1)).build();
        var compact = new Compact(CompactionRequest.getDefaultInstance());
        assertEquals(
                Operation.Work.LOOKUP, compact.cost(machine.state().current()).work());
        assertEquals(
                Operation.Work.PAGE,
                new QuotaSet(create).cost(machine.state().current()).work());
        machine.apply(command().setQuotaSet(create));
        assertEquals(
                Operation.Work.PAGE, compact.cost(machine.state().current()).work());
        assertEquals(
                Operation.Work.LOOKUP,
                new QuotaSet(remove).cost(machine.state().current()).work());
    }

    @Test
    void usageAboveTheLimit_writesThatDoNotGrowPass() {
        machine.grant(1, 60);
        machine.put("a", "12345");
        machine.put("b", "12345");
        set("", 1, 1);
        machine.put(put("a", "54321").setLease(1));
        machine.put(put("b", "").setIgnoreValue(true).setLease(1));
        machine.txn(txn(op(put("c", "1234")), op(delete("a"))));
        assertExceeded("prefix \"\" is limited to 1 byte", command().setPut(put("c", "12345")));
    }

    @Test
    void overlappingDeletes_countEachKeyOnce() {
        machine.put("a", "");
        machine.put("b", "");
        set("", 2, 0);
        var replace =
                txn(op(delete("b")), op(delete("a", "c")), op(delete("a", "d")), op(put("x", "")), op(put("y", "")));
        assertExceeded(
                "prefix \"\" is limited to 2 keys",
                command().setTxn(replace.clone().addSuccess(op(put("z", "")))));
        machine.txn(replace);
    }

    @Test
    void sequentialPutWithTtl_isJudgedByItsFinalKeyAndLeavesNoLease() {
        machine.put("q/", "");
        set("q/", 1, 0);
        var options =
                PutOptions.newBuilder().setSequential(true).setTtlSeconds(60).setLeaseId(7);
        assertExceeded(
                "prefix \"q/\" is limited to 1 key",
                command().setPut(put("q/", "")).setPutOptions(options));
        assertNull(machine.state().leases().find(7));
    }

    @Test
    void invalidOrTooManyQuotas_areRejected() {
        assertEquals(EtcdError.INVALID_QUOTA, errorOf(set("a", -1, 0)));
        assertEquals(EtcdError.INVALID_QUOTA, errorOf(set("a".repeat(QuotaSet.MAX_PREFIX_BYTES + 1), 1, 0)));
        for (int i = 0; i < QuotaSet.MAX_QUOTAS; i++) set("p" + i, 1, 0);
        assertEquals(EtcdError.TOO_MANY_QUOTAS, errorOf(set("a", 1, 0)));
        assertInstanceOf(Outcome.Success.class, set("p0", 2, 0).outcome());
    }

    /** Each rejected write is repeated on a copy of the store without quotas, to see what it would have done. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4})
    void randomCommands_verdictsAndCountersEqualAFullScan(long seed) {
        var random = new RandomCommands(seed);
        var accepted = new ArrayList<InternalRaftRequest>();
        int rejections = 0;
        for (int step = 0; step < 400; step++) {
            if (random.below(10) == 0) {
                set(
                        List.of("", "", "a", "c", "h").get(random.below(5)),
                        random.below(5),
                        random.below(2) * random.below(16));
            }
            if (random.below(20) == 0) machine.flush();
            if (random.below(40) == 0) machine.crash();
            var before = QuotaTable.of(machine.state().current()).list(null);
            var command = random.next(machine.state().store().revision()).build();
            if (machine.apply(command.toBuilder()).outcome() instanceof Outcome.Failure failure
                    && failure.error() == EtcdError.QUOTA_EXCEEDED) {
                rejections++;
                try (var unlimited = new StateMachineFixture()) {
                    accepted.forEach(earlier -> unlimited.apply(earlier.toBuilder()));
                    unlimited.apply(command.toBuilder());
                    assertTrue(grewBeyondALimit(before, unlimited), command::toString);
                }
            } else {
                accepted.add(command);
                assertFalse(grewBeyondALimit(before, machine), command::toString);
            }
            for (var usage : QuotaTable.of(machine.state().current()).list(null)) {
                assertEquals(scan(machine, usage.getQuota()), new LiveSize(usage.getKeys(), usage.getLiveBytes()));
            }
        }
        assertTrue(rejections > 5, rejections + " rejections");
    }

    private void limitHistory(String prefix, long bytes) {
        var quota = Quota.newBuilder().setPrefix(bytes(prefix)).setMaxHistoryBytes(bytes);
        machine.apply(command().setQuotaSet(QuotaSetRequest.newBuilder().setQuota(quota)));
    }

    @Test
    void historyAtItsLimit_rejectsEveryKindOfPutUntilACompaction() {
        limitHistory("t/", 100);
        machine.put("t/a", "v".repeat(200));
        machine.put("t/a", "w".repeat(200));
        var detail = "prefix \"t/\" is limited to 100 bytes of history, which a compaction frees";

        assertExceeded(detail, command().setPut(put("t/new", "")));
        assertExceeded(detail, command().setPut(put("t/a", "").setIgnoreValue(true)));
        assertExceeded(detail, command().setTxn(txn(op(put("t/b", "")), op(delete("t/", "\0")))));
        machine.compact(3);
        machine.put("t/a", "");
        machine.delete(delete("t/a"));
        assertExceeded(detail, command().setPut(put("t/a", "")));
    }

    @Test
    void historyOfANestedQuota_doesNotCountForItsParent() {
        limitHistory("t/", 1);
        machine.put("t/a/1", "");
        machine.put("t/a/1", "");
        set("t/a/", 5, 0);
        machine.put("t/a/1", "");
        machine.put("t/b", "");

        set("t/a/", 0, 0);
        assertEquals(EtcdError.QUOTA_EXCEEDED, errorOf(machine.apply(command().setPut(put("t/c", "")))));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4})
    void randomCommands_historyIsTheSameAfterARestartAndAPhysicalCompaction(long seed) {
        var random = new RandomCommands(seed);
        long compared = 0;
        for (int step = 0; step < 400; step++) {
            if (random.below(10) == 0) {
                limitHistory(List.of("", "a", "c", "h").get(random.below(4)), random.below(3) * 2000L);
            }
            long revision = machine.state().store().revision();
            if (random.below(20) == 0) {
                machine.apply(command()
                        .setCompaction(CompactionRequest.newBuilder().setRevision(revision - random.below(5))));
            }
            machine.apply(random.next(revision));
            if (random.below(10) > 0) continue;
            var counted = QuotaTable.of(machine.state().current()).list(null);
            if (random.below(2) == 0) machine.removeCompacted();
            machine.reopen();
            assertEquals(counted, QuotaTable.of(machine.state().current()).list(null));
            compared += counted.stream()
                    .filter(usage -> usage.getHistoryBytes() > 0)
                    .count();
        }
        assertTrue(compared > 10, compared + " histories");
    }

    private static boolean grewBeyondALimit(List<QuotaUsage> before, StateMachineFixture after) {
        return before.stream().anyMatch(usage -> {
            var quota = usage.getQuota();
            var size = scan(after, quota);
            return (quota.getMaxKeys() > 0 && size.keys() > Math.max(usage.getKeys(), quota.getMaxKeys()))
                    || (quota.getMaxBytes() > 0 && size.bytes() > Math.max(usage.getLiveBytes(), quota.getMaxBytes()));
        });
    }

    private static LiveSize scan(StateMachineFixture store, Quota quota) {
        return store.range(everything()).getKvsList().stream()
                .filter(kv -> kv.getKey().startsWith(quota.getPrefix()))
                .map(kv ->
                        LiveSize.ofKey((long) kv.getKey().size() + kv.getValue().size()))
                .reduce(LiveSize.ZERO, LiveSize::plus);
    }
}
