package io.actd.persistence.state;

import com.google.protobuf.ByteString;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import io.actd.persistence.mvcc.KeyRange;
import io.actd.persistence.mvcc.RangeHistory;
import io.actd.persistence.mvcc.RangeHistory.Position;
import io.actd.persistence.mvcc.ReadCompactedException;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.extension.Change;
import io.actd.protocol.extension.ChangesRequest;
import io.actd.protocol.extension.ChangesResponse;
import io.actd.protocol.extension.RevisionAtRequest;
import io.actd.protocol.extension.RevisionAtResponse;
import io.actd.protocol.extension.UndoRequest;
import io.actd.protocol.mvcc.Event;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Serves RevisionAt, Changes and the dry run of Undo from the applied state. As with {@link StateReader}, the caller
 * checks permissions and waits for a read index first. Thread-safe; the methods may block.
 */
public final class TimeTravelReader {
    private static final int DEFAULT_LIMIT = 1000;
    private static final int MAX_LIMIT = 10_000;
    private static final int MAX_ATTEMPTS = 10;
    private static final int TOKEN_BYTES = Long.BYTES + Integer.BYTES;
    /** A restored key is still in the index, which only adds a revision to it. It may also rejoin a lease. */
    private static final long RESTORED_KEY_HEAP_BYTES = 150;

    /**
     * An upper estimate of what an undo adds.
     *
     * @param spaceBytes charged against the space quota (spec MT-6)
     */
    public record UndoCost(HeapCost heap, long spaceBytes, Outcome.@Nullable Failure failure) {}

    private final CurrentState current;
    private final ResponseHeaders headers;
    private final Clock clock;

    TimeTravelReader(CurrentState current, ResponseHeaders headers, Clock clock) {
        this.current = current;
        this.headers = headers;
        this.clock = clock;
    }

    /**
     * Returns the revision that was current at a time; for a future time, the current one. Fails with
     * {@link EtcdError#TIME_COMPACTED} or {@link EtcdError#TIME_UNKNOWN} if that revision cannot be read or is not known.
     */
    public Outcome revisionAt(RevisionAtRequest request) {
        var state = current.get();
        long millis = request.getUnixMillis();
        long nowMillis = clock.epochMillis();
        var recorded = state.times.spans();
        var spans = TimeSpan.plausible(recorded, nowMillis);
        long compacted = state.store.compactedRevision();
        long revision = state.store.revision();
        var response = RevisionAtResponse.newBuilder().setHeader(headers.at(revision));
        int ended = TimeSpan.countEnded(spans, millis);
        if (millis >= nowMillis && ended == spans.size())
            return Outcome.success(response.setRevision(revision).build());
        if (ended > 0 && spans.get(ended - 1).revision() >= compacted) {
            var found = spans.get(ended - 1);
            // The earliest time at which a later revision may have been written.
            long next = ended < spans.size() ? spans.get(ended).firstMillis() : found.lastMillis();
            if (next <= millis && found.revision() < recorded.getLast().revision())
                response.setPrecisionMillis(millis - next + 1);
            return Outcome.success(response.setRevision(found.revision()).build());
        }
        var oldest = spans.stream()
                .filter(span -> span.revision() >= compacted)
                .map(span -> "the oldest time that can be read is " + Instant.ofEpochMilli(span.lastMillis())
                        + ", at revision " + span.revision())
                .findFirst();
        boolean gone = ended > 0 || state.times.millisOf(compacted) > 0;
        return new Outcome.Failure(gone ? EtcdError.TIME_COMPACTED : EtcdError.TIME_UNKNOWN, oldest.orElse(""));
    }

    /** Returns one page of the changes to a range. Fails with {@link EtcdError#COMPACTED} if any of them may be gone. */
    public Outcome changes(ChangesRequest request) {
        if (request.getKey().isEmpty()) return Outcome.failure(EtcdError.KEY_NOT_PROVIDED);
        if (request.getAfterRevision() < 0 || request.getToRevision() < 0)
            return new Outcome.Failure(EtcdError.INVALID_REQUEST, "a revision is negative");
        if (request.getToRevision() > 0 && request.getAfterRevision() > request.getToRevision())
            return new Outcome.Failure(EtcdError.INVALID_REQUEST, "the period ends before it begins");
        if (!request.getPageToken().isEmpty() && request.getPageToken().size() != TOKEN_BYTES)
            return new Outcome.Failure(EtcdError.INVALID_REQUEST, "page_token is malformed");
        return validated(state -> changes(state, request));
    }

    private Outcome changes(AppliedState state, ChangesRequest request) {
        long compacted = Math.max(0, state.store.compactedRevision());
        long revision = state.store.revision();
        var after = Position.endOf(request.getAfterRevision() == 0 ? compacted : request.getAfterRevision());
        var before = Position.endOf(request.getToRevision() == 0 ? revision : request.getToRevision());
        if (Math.max(after.main(), before.main()) > revision) return Outcome.failure(EtcdError.FUTURE_REVISION);
        if (before.main() < compacted) return Outcome.failure(EtcdError.COMPACTED);
        if (!request.getPageToken().isEmpty()) {
            var token = request.getPageToken().asReadOnlyByteBuffer();
            var last = new Position(token.getLong(), token.getInt());
            if (!request.getNewestFirst()) after = last;
            else if (last.compareTo(before) < 0) before = last;
        }
        if (after.compareTo(Position.endOf(compacted)) < 0) return Outcome.failure(EtcdError.COMPACTED);

        var page = state.store
                .rangeHistory(KeyRange.of(request.getKey(), request.getRangeEnd()))
                .changes(after, before, request.getNewestFirst(), limit(request.getLimit()));
        var response =
                ChangesResponse.newBuilder().setHeader(headers.at(revision)).setCompactRevision(compacted);
        for (var event : page.events()) {
            response.addChanges(Change.newBuilder()
                    .setEvent(request.getKeysOnly() ? withoutValues(event) : event)
                    .setUnixMillis(state.times.millisOf(event.getKv().getModRevision())));
        }
        var last = page.last();
        if (last != null) {
            var token = ByteBuffer.allocate(TOKEN_BYTES).putLong(last.main()).putInt(last.sub());
            response.setNextPageToken(ByteString.copyFrom(token.array()));
        }
        return Outcome.success(response.build());
    }

    private static Event withoutValues(Event event) {
        var stripped = event.toBuilder();
        stripped.getKvBuilder().clearValue();
        if (event.hasPrevKv()) stripped.getPrevKvBuilder().clearValue();
        return stripped.build();
    }

    private static int limit(long requested) {
        return requested <= 0 ? DEFAULT_LIMIT : (int) Math.min(requested, MAX_LIMIT);
    }

    /** Reports what an undo would change now, or the error with which its revisions or its size would make it fail. */
    public Outcome previewUndo(UndoRequest request) {
        return validated(state -> {
            var plan = new UndoPlan(request, state.store, state.leases);
            var failure = plan.check();
            if (failure != null) return failure;
            var events = new ArrayList<Event>();
            var bytes = new AtomicLong();
            var response = plan.forEach(event -> {
                boolean fits = bytes.addAndGet(event.getSerializedSize()) <= RangeHistory.PAGE_BYTES;
                if (events.isEmpty() || (fits && events.size() < limit(request.getLimit()))) events.add(event);
            });
            return Outcome.success(response.setHeader(headers.at(plan.revision))
                    .addAllEvents(events)
                    .build());
        });
    }

    /** Estimates an undo from the index. One that cannot succeed costs nothing, and has a failure. */
    public UndoCost costOf(UndoRequest request) {
        var state = current.get();
        var plan = new UndoPlan(request, state.store, state.leases);
        var failure = plan.check();
        if (failure != null) return new UndoCost(new HeapCost(Budget.STATE, 0), 0, failure);
        var extent = plan.extent();
        return new UndoCost(
                new HeapCost(Budget.STATE, RESTORED_KEY_HEAP_BYTES * extent.oldKeys() + 2 * extent.oldKeyBytes()),
                SpaceCost.PUT_OVERHEAD_BYTES * extent.oldKeys() + extent.oldBytes(),
                null);
    }

    /** Repeats a read during which a compaction was accepted. The next attempt reports it if it matters. */
    private Outcome validated(Function<AppliedState, Outcome> read) {
        return current.serve(state -> {
            for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
                long compacted = state.store.compactedRevision();
                try {
                    var outcome = read.apply(state);
                    if (state.store.compactedRevision() == compacted) return outcome;
                } catch (ReadCompactedException e) {
                    if (state.store.compactedRevision() == compacted)
                        throw new IllegalStateException("a record is missing", e);
                }
            }
            return Outcome.failure(EtcdError.TOO_MANY_REQUESTS);
        });
    }
}
