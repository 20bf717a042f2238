package io.actd.persistence.state.history;

import io.actd.persistence.mvcc.RangeHistory;
import io.actd.persistence.operation.DelegatingOperation;
import io.actd.persistence.operation.Operation;
import io.actd.persistence.operation.Permissions;
import io.actd.persistence.operation.Query;
import io.actd.persistence.operation.State;
import io.actd.protocol.EtcdError;
import io.actd.protocol.extension.UndoRequest;
import io.actd.protocol.mvcc.Event;
import java.util.ArrayList;
import java.util.concurrent.atomic.AtomicLong;

/** Reports what an {@link Undo} would change now, or the error with which its revisions or its size would make it fail. */
public record UndoPreview(UndoRequest request) implements Query, DelegatingOperation {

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
        var plan = new UndoPlan(request, state);
        plan.check();
        var events = new ArrayList<Event>();
        var bytes = new AtomicLong();
        var response = plan.forEach(event -> {
            boolean fits = bytes.addAndGet(event.getSerializedSize()) <= RangeHistory.PAGE_BYTES;
            if (events.isEmpty() || (fits && events.size() < Changes.limit(request.getLimit()))) events.add(event);
        });
        EtcdError.COMPACTED.throwIf(request.getToRevision() < state.store().compactedRevision()); // meanwhile
        return Result.of(response.setHeader(state.header(plan.revision)).addAllEvents(events));
    }
}
