package io.actd.statemachine.history;

import io.actd.persistence.mvcc.KeyRange;
import io.actd.persistence.mvcc.RangeHistory;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.extension.UndoRequest;
import io.actd.protocol.extension.UndoResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.statemachine.operation.DelegatingOperation;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.Query;
import io.actd.statemachine.operation.State;
import java.util.ArrayList;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Reports what an {@link Undo} would change now, or the error with which its revisions or its size would make it fail. On request it
 * splits the range, and reports only the first step. The client applies each step as an ordinary undo.
 */
public record UndoPreview(UndoRequest request) implements Query, DelegatingOperation {
    // Well below the limits of an undo, so that other writes wait only briefly for a step.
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

    @Override
    public Cost cost(State state) {
        return Cost.PAGE;
    }

    @Override
    public Result read(State state, Permissions caller) {
        if (request.getSplit() != UndoRequest.Split.ALWAYS) {
            try {
                return Result.of(preview(request, state));
            } catch (RequestException e) {
                if (e.error() != EtcdError.UNDO_TOO_LARGE || request.getSplit() != UndoRequest.Split.IF_TOO_LARGE)
                    throw e;
            }
        }
        var next = state.store()
                .rangeHistory(KeyRange.of(request.getKey(), request.getRangeEnd()))
                .splitKey(request.getToRevision(), state.store().revision(), STEP_KEYS, STEP_BYTES, STEP_RANGE_KEYS);
        if (next == null) return Result.of(preview(request, state));
        return Result.of(
                preview(request.toBuilder().setRangeEnd(next).build(), state).setNextKey(next));
    }

    private static UndoResponse.Builder preview(UndoRequest request, State state) {
        var plan = new UndoPlan(request, state);
        plan.check();
        var events = new ArrayList<Event>();
        var bytes = new AtomicLong();
        var response = plan.forEach(event -> {
            boolean fits = bytes.addAndGet(event.getSerializedSize()) <= RangeHistory.PAGE_BYTES;
            if (events.isEmpty() || (fits && events.size() < Changes.limit(request.getLimit()))) events.add(event);
        });
        EtcdError.COMPACTED.throwIf(request.getToRevision() < state.store().compactedRevision()); // meanwhile
        return response.setHeader(state.header(plan.revision)).addAllEvents(events);
    }
}
