package io.actd.statemachine.history;

import static io.actd.statemachine.StateMachineFixture.command;
import static io.actd.statemachine.StateMachineFixture.errorOf;
import static io.actd.statemachine.StateMachineFixture.keysOf;
import static io.actd.statemachine.StateMachineFixture.ok;
import static io.actd.statemachine.TestRequests.bytes;
import static io.actd.statemachine.TestRequests.delete;
import static io.actd.statemachine.TestRequests.op;
import static io.actd.statemachine.TestRequests.put;
import static io.actd.statemachine.TestRequests.range;
import static io.actd.statemachine.TestRequests.txn;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.extension.Quota;
import io.actd.protocol.extension.QuotaSetRequest;
import io.actd.protocol.extension.UndoRequest;
import io.actd.protocol.extension.UndoResponse;
import io.actd.statemachine.ApplyResult;
import io.actd.statemachine.StateMachineFixture;
import io.actd.statemachine.TestRequests;
import io.actd.statemachine.testkit.Operations;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Undo of the keys from {@code b} to {@code y}. */
class UndoTest {
    @AutoClose
    private final StateMachineFixture machine = new StateMachineFixture();

    private long revision() {
        return machine.state().store().revision();
    }

    private static UndoRequest.Builder request(long to) {
        return UndoRequest.newBuilder()
                .setKey(bytes("b"))
                .setRangeEnd(bytes("y"))
                .setToRevision(to);
    }

    private ApplyResult undo(long to, long unchangedSince) {
        return machine.apply(command().setUndo(request(to).setUnchangedSince(unchangedSince)));
    }

    private UndoResponse undo(long to) {
        return ok(UndoResponse.class, undo(to, revision()));
    }

    private List<String> content(long revision) {
        return machine.range(range("b", "y").setRevision(revision)).getKvsList().stream()
                .map(kv -> kv.getKey().toStringUtf8() + "=" + kv.getValue().toStringUtf8())
                .toList();
    }

    private static List<Long> counts(UndoResponse response) {
        return List.of(response.getCreated(), response.getUpdated(), response.getDeleted(), response.getSkipped());
    }

    @Test
    void changedRange_isRestoredAtOneRevisionAsPreviewed() {
        for (var key : List.of("deleted", "equal", "updated", "z")) machine.put(key, "old");
        long to = revision();
        machine.delete(delete("deleted"));
        machine.put("equal", "old");
        for (var key : List.of("new", "temporary", "updated", "z")) machine.put(key, "new");
        machine.delete(delete("temporary"));

        var preview = ok(
                UndoResponse.class,
                Operations.read(
                        machine.state(),
                        new UndoPreview(request(to).setDryRun(true).setLimit(2).build())));
        assertEquals(List.of(1L, 1L, 1L, 0L), counts(preview));
        assertEquals(2, preview.getEventsCount());
        var applied = undo(to, preview.getHeader().getRevision());
        assertEquals(counts(preview), counts(ok(UndoResponse.class, applied)));
        assertEquals(preview.getHeader().getRevision() + 1, revision());
        assertEquals(3, applied.events().events().size());
        assertEquals(content(to), content(0));
        assertEquals(
                bytes("new"), machine.range(TestRequests.get("z")).getKvs(0).getValue());
    }

    @Test
    void keyCreatedAndDeletedAfterThePreview_isNamedAndNothingChanges() {
        machine.put("k", "1");
        machine.put("k", "2");
        machine.put("other\n", "x");
        machine.delete(delete("other\n"));
        assertEquals(
                new Outcome.Failure(EtcdError.UNDO_CONFLICT, "\"other\\n\" changed after revision 3"),
                undo(2, 3).outcome());
        assertEquals(5, revision());
    }

    @Test
    void badRevisions_areRejected() {
        for (int i = 0; i < 4; i++) machine.put("k", "v" + i);
        machine.compact(3);
        assertEquals(EtcdError.COMPACTED, errorOf(undo(2, 5)));
        assertEquals(EtcdError.FUTURE_REVISION, errorOf(undo(3, 6)));
        assertEquals(EtcdError.INVALID_REQUEST, errorOf(undo(3, 0)));
        assertEquals(EtcdError.INVALID_REQUEST, errorOf(undo(0, 5)));
    }

    @Test
    void leasedKeys_rejoinALiveLeaseAndAreOtherwiseSkipped() {
        machine.grant(1, 60);
        machine.grant(2, 60);
        machine.put(put("kept", "v").setLease(1));
        machine.put(put("lock", "v").setLease(2));
        long to = revision();
        machine.put("kept", "v");
        machine.put(put("new", "v").setLease(1));
        machine.revoke(2);
        assertEquals(List.of(0L, 1L, 1L, 1L), counts(undo(to)));
        assertEquals(List.of(bytes("kept")), keysOf(machine.state().leases(), 1));
        assertEquals(List.of("kept=v"), content(0));
    }

    @Test
    void prefixQuota_judgesTheNetEffect() {
        for (var key : List.of("k1", "k2")) machine.put(key, "v");
        machine.delete(delete("k1", "k3"));
        machine.put("k3", "v");
        var quota = Quota.newBuilder().setPrefix(bytes("k")).setMaxKeys(1);
        machine.apply(command().setQuotaSet(QuotaSetRequest.newBuilder().setQuota(quota)));
        assertEquals(EtcdError.QUOTA_EXCEEDED, errorOf(undo(3, 5)));
        assertEquals(List.of(1L, 0L, 1L, 0L), counts(undo(2)));
    }

    private void raise(AlarmType type) {
        machine.alarm(AlarmRequest.newBuilder()
                .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                .setAlarm(type));
    }

    @Test
    void alarms_allowOnlyDeletesWithoutSpaceAndNothingWhenCorrupt() {
        machine.put("k", "1");
        machine.put("k", "2");
        machine.put("new", "x");
        raise(AlarmType.NOSPACE);
        assertEquals(EtcdError.NO_SPACE, errorOf(undo(2, 4)));
        assertEquals(1, undo(3).getDeleted());
        raise(AlarmType.CORRUPT);
        assertEquals(EtcdError.CORRUPT, errorOf(undo(1, 5)));
    }

    @Test
    @Tag("slow")
    void largeDeletedTree_isRestoredUpToTheLimit() {
        var puts = txn();
        for (int i = 0; i < UndoPlan.MAX_KEYS; i++) puts.addSuccess(op(put("k" + i, "v")));
        machine.apply(command().setTxn(puts));
        machine.put("last", "v");
        machine.delete(delete("b", "y"));
        assertEquals(EtcdError.UNDO_TOO_LARGE, errorOf(undo(3, 4)));
        assertEquals(
                UndoPreview.STEP_KEYS,
                preview(request(3), UndoRequest.Split.IF_TOO_LARGE).getCreated());
        var cost = new Undo(request(2).setUnchangedSince(4).build())
                .cost(machine.state().current());
        assertTrue(cost.spaceBytes() > 256L * UndoPlan.MAX_KEYS && cost.heapBytes() > 100L * UndoPlan.MAX_KEYS);
        assertEquals(UndoPlan.MAX_KEYS, undo(2).getCreated());
        assertEquals(UndoPlan.MAX_KEYS, machine.state().store().keyCount());
    }

    @Test
    void physicalCompactionAtAnyStage_doesNotAffectTheResults() {
        var random = new SplittableRandom(2);
        try (var lagging = new StateMachineFixture()) {
            for (int i = 0; i < 1500; i++) {
                var key = "" + (char) ('a' + random.nextInt(8));
                long past = Math.max(1, revision() - random.nextInt(8));
                var command =
                        switch (random.nextInt(8)) {
                            case 0 ->
                                command()
                                        .setCompaction(
                                                CompactionRequest.newBuilder().setRevision(past));
                            case 1, 2 ->
                                command().setUndo(request(past).setUnchangedSince(revision() - random.nextInt(2)));
                            case 3, 4 -> command().setDeleteRange(delete(key));
                            default -> command().setPut(put(key, "v" + random.nextInt(3)));
                        };
                var result = machine.apply(command);
                assertEquals(lagging.apply(command), result);
                if (command.hasUndo() && result.outcome() instanceof Outcome.Success)
                    assertEquals(content(past), content(0));
                machine.flush();
                var run = machine.state().store().compactionRun();
                if (run != null) run.step(1 + random.nextInt(8));
            }
        }
    }

    private UndoResponse preview(UndoRequest.Builder request, UndoRequest.Split split) {
        var dryRun = request.clone().setDryRun(true).setSplit(split).build();
        return ok(UndoResponse.class, Operations.read(machine.state(), new UndoPreview(dryRun)));
    }

    @Test
    void splitPreview_yieldsStepsThatConflictSeparately() {
        var puts = txn();
        for (int i = 0; i < UndoPreview.STEP_KEYS; i++) puts.addSuccess(op(put("k" + i, "v")));
        machine.apply(command().setTxn(puts.addSuccess(op(put("last", "v")))));
        machine.delete(delete("b", "y"));
        assertEquals(
                bytes(""), preview(request(2), UndoRequest.Split.IF_TOO_LARGE).getNextKey());
        var first = preview(request(2), UndoRequest.Split.ALWAYS);
        assertEquals(UndoPreview.STEP_KEYS, first.getCreated());
        assertEquals(bytes("last"), first.getNextKey());
        var rest = request(2).setKey(first.getNextKey());
        assertEquals(bytes(""), preview(rest, UndoRequest.Split.ALWAYS).getNextKey());

        machine.put("last", "concurrent");
        var step = request(2).setRangeEnd(first.getNextKey()).setUnchangedSince(3);
        assertEquals(
                counts(first),
                counts(ok(UndoResponse.class, machine.apply(command().setUndo(step)))));
        assertEquals(EtcdError.UNDO_CONFLICT, errorOf(machine.apply(command().setUndo(rest.setUnchangedSince(3)))));
        assertEquals(List.of(0L, 1L, 0L, 0L), counts(preview(request(2), UndoRequest.Split.IF_TOO_LARGE)));
    }

    @Test
    void largeValues_endAStepEarly() {
        for (int i = 10; i < 30; i++) machine.put("k" + i, "x".repeat(1_000_000));
        assertEquals(bytes("k26"), preview(request(1), UndoRequest.Split.ALWAYS).getNextKey());
    }
}
