package io.actd.extensions.timetravel;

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
    private final StateMachineFixture machine = new StateMachineFixture(new TimeTravelExtension());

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
                        new UndoPreview(request(to).setDryRun(true).setLimit(2).build(), 0)));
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
        assertEquals(UndoPreview.STEP_KEYS, planSteps(request(3)).getSteps(0).getCreated());
        var cost = new Undo(request(2).setUnchangedSince(4).build())
                .cost(machine.state().current());
        assertTrue(cost.spaceBytes() > 256L * UndoPlan.MAX_KEYS && cost.heapBytes() > 100L * UndoPlan.MAX_KEYS);
        assertEquals(UndoPlan.MAX_KEYS, undo(2).getCreated());
        assertEquals(UndoPlan.MAX_KEYS, machine.state().store().keyCount());
    }

    @Test
    void physicalCompactionAtAnyStage_doesNotAffectTheResults() {
        var random = new SplittableRandom(2);
        try (var lagging = new StateMachineFixture(new TimeTravelExtension())) {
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
                if (command.hasUndo() && result.outcome() instanceof Outcome.Success) {
                    assertEquals(content(past), content(0));
                }
                machine.flush();
                var run = machine.state().store().compactor().nextRunnable();
                if (run != null) run.step(1 + random.nextInt(8));
            }
        }
    }

    private UndoResponse planSteps(UndoRequest.Builder request) {
        var dryRun = request.clone().setDryRun(true).setAllowSteps(true).build();
        return ok(UndoResponse.class, Operations.read(machine.state(), new UndoPreview(dryRun, 0)));
    }

    @Test
    @Tag("slow")
    void tooManyBytesForOneUndo_yieldStepsThatConflictSeparately() {
        var value = "x".repeat(1_000_000);
        for (int i = 100; i < 120; i++) machine.put("k" + i, value);
        long before = revision();
        assertEquals(List.of(), planSteps(request(1)).getStepsList());
        machine.delete(delete("k", "l"));
        for (int i = 200; i < 320; i++) machine.put("k" + i, value);

        var plan = planSteps(request(before));
        assertEquals(List.of(20L, 0L, 120L, 0L), counts(plan));
        assertEquals(9, plan.getStepsCount());
        var restores = plan.getStepsList().getLast(); // the steps that delete keys come first
        assertEquals(16, restores.getCreated());
        assertEquals(bytes("k116"), restores.getNextKey());
        var late = Operations.read(
                machine.state(),
                new UndoPreview(
                        request(before).setDryRun(true).setAllowSteps(true).build(),
                        System.nanoTime() - 60_000_000_000L));
        assertEquals(new Outcome.Failure(EtcdError.DEADLINE_EXCEEDED, ""), late);

        machine.put("k100", "concurrent");
        for (var step : plan.getStepsList()) {
            var part = request(before)
                    .setKey(step.getKey())
                    .setUnchangedSince(plan.getHeader().getRevision());
            if (!step.getNextKey().isEmpty()) part.setRangeEnd(step.getNextKey());
            var applied = machine.apply(command().setUndo(part));
            if (step.equals(restores)) assertEquals(EtcdError.UNDO_CONFLICT, errorOf(applied));
            else assertEquals(step.getDeleted(), ok(UndoResponse.class, applied).getDeleted());
        }
        assertEquals(5, machine.state().store().keyCount());
    }
}
