package io.actd.extensions.timetravel;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.extension.UndoRequest;
import io.actd.protocol.extension.UndoResponse;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.Query;
import io.actd.statemachine.operation.State;
import java.util.ArrayList;
import java.util.Comparator;

/**
 * Reports what an {@link Undo} would change now, or the error with which its revisions, size or keys would make it
 * fail. On request, it splits a range that is too large into steps, each of which the client applies as an ordinary
 * undo.
 *
 * @param deadlineNanos the planning of steps stops at this {@code Clock.clientNanoTime}; 0 for never
 */
record UndoPreview(UndoRequest request, long deadlineNanos) implements Query, Operation.Delegating {
    // A step stays well below the limits of an undo, so that other writes wait only briefly for it.
    static final int STEP_KEYS = 10_000;
    private static final long STEP_BYTES = 16 << 20;
    private static final int STEP_RANGE_KEYS = UndoPlan.MAX_RANGE_KEYS / 2;

    @Override
    public Policy policy() {
        return Changes.policy(false);
    }

    @Override
    public Operation delegate() {
        return new Undo(request);
    }

    /**
     * Returns the cost of a scan for a large range that may be undone in steps, and otherwise that of a page. The steps
     * of a large range take longer to plan than other requests should wait.
     */
    @Override
    public Cost cost(State state) {
        var range = KeyRange.of(request.getKey(), request.getRangeEnd());
        boolean large = request.getAllowSteps()
                && state.store().index().indexedKeys(range, Command.MANY_KEYS) == Command.MANY_KEYS;
        return large ? Cost.SCAN : Cost.PAGE;
    }

    @Override
    public Result read(State state, Permissions caller) {
        long revision = state.store().revision();
        var events = new FirstEvents(request.getLimit());
        UndoResponse.Builder response;
        try {
            response = preview(new UndoPlan(request, state, revision), caller, events);
        } catch (RequestException e) {
            if (e.error() != EtcdError.UNDO_TOO_LARGE || !request.getAllowSteps()) throw e;
            response = previewSteps(state, caller, revision, events);
        }
        // A compaction may have removed records while they were read.
        EtcdError.COMPACTED.throwIf(request.getToRevision() < state.store().compactedRevision());
        return Result.of(response.setHeader(state.header(revision)).addAllEvents(events.list()));
    }

    private static UndoResponse.Builder preview(UndoPlan plan, Permissions caller, FirstEvents events) {
        plan.check();
        var protection = plan.protection(caller);
        return plan.forEach(change -> {
            protection.requireUnprotected(change);
            events.add(change);
        });
    }

    private UndoResponse.Builder previewSteps(State state, Permissions caller, long revision, FirstEvents events) {
        var total = UndoResponse.newBuilder();
        var steps = new ArrayList<UndoResponse.Step>();
        long stepsBytes = 0;
        for (var key = request.getKey(); !key.isEmpty(); ) {
            EtcdError.DEADLINE_EXCEEDED.throwIf(
                    deadlineNanos != 0 && state.clock().clientNanoTime() - deadlineNanos > 0);
            var step = previewStep(key, state, caller, revision, events);
            total.setCreated(total.getCreated() + step.getCreated())
                    .setUpdated(total.getUpdated() + step.getUpdated())
                    .setDeleted(total.getDeleted() + step.getDeleted())
                    .setSkipped(total.getSkipped() + step.getSkipped());
            key = step.getNextKey();
            if (step.getCreated() + step.getUpdated() + step.getDeleted() == 0) continue;
            steps.add(step);
            stepsBytes += step.getSerializedSize();
            EtcdError.UNDO_TOO_LARGE.throwIf(
                    stepsBytes > RangeHistory.PAGE_BYTES, "it takes too many steps; undo smaller ranges");
        }
        // Steps that add keys come last, so that the others make room within a quota.
        steps.sort(Comparator.comparing(step -> step.getCreated() > step.getDeleted()));
        return total.addAllSteps(steps);
    }

    /** Previews the step that begins at this key. */
    private UndoResponse.Step previewStep(
            ByteString key, State state, Permissions caller, long revision, FirstEvents events) {
        var step = UndoResponse.Step.newBuilder().setKey(key);
        var part = request.toBuilder().setKey(key);
        var next = new RangeHistory(state.store(), KeyRange.of(key, request.getRangeEnd()))
                .splitKey(request.getToRevision(), revision, STEP_KEYS, STEP_BYTES, STEP_RANGE_KEYS);
        if (next != null) {
            step.setNextKey(next);
            part.setRangeEnd(next);
        }
        var counts = preview(new UndoPlan(part.build(), state, revision), caller, events);
        return step.setCreated(counts.getCreated())
                .setUpdated(counts.getUpdated())
                .setDeleted(counts.getDeleted())
                .setSkipped(counts.getSkipped())
                .build();
    }
}
