package io.actd.extensions.timetravel;

import com.google.protobuf.ByteString;
import io.actd.extensions.api.Prefixes;
import io.actd.extensions.timetravel.RangeHistory.Position;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.persistence.mvcc.read.ReadCompactedException;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.extension.Change;
import io.actd.protocol.extension.ChangesRequest;
import io.actd.protocol.extension.ChangesResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.statemachine.operation.Operation.RequestLimits;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.Query;
import io.actd.statemachine.operation.State;
import java.nio.ByteBuffer;

/** Returns one page of the changes to a range. Fails with {@link EtcdError#COMPACTED} if any of them may be gone. */
public record Changes(ChangesRequest request) implements Query {
    private static final int DEFAULT_LIMIT = 1000;
    private static final int MAX_LIMIT = 10_000;
    private static final int MAX_REVISIONS = 1000;
    private static final int MAX_EXCLUDED_PREFIXES = 64;
    private static final int MAX_PREFIX_BYTES = 1024;
    private static final int TOKEN_BYTES = Long.BYTES + Integer.BYTES;

    @Override
    public Policy policy() {
        return policy(request.getSerializable());
    }

    /** Returns the policy of all reads of history. */
    static Policy policy(boolean serializable) {
        return Policy.read(Priority.BULK, Kind.READ, Feature.EXTENSIONS, Consistency.of(serializable), ServedBy.VOTERS);
    }

    @Override
    public void validate(RequestLimits limits) {
        EtcdError.KEY_NOT_PROVIDED.throwIf(request.getKey().isEmpty());
        var invalid = EtcdError.INVALID_REQUEST;
        long to = request.getToRevision();
        int tokenBytes = request.getPageToken().size();
        invalid.throwIf(request.getAfterRevision() < 0 || to < 0, "a revision is negative");
        invalid.throwIf(to > 0 && request.getAfterRevision() > to, "the period ends before it begins");
        invalid.throwIf(tokenBytes != 0 && tokenBytes != TOKEN_BYTES, "page_token is malformed");
        invalid.throwIf(
                request.getExcludePrefixesCount() > MAX_EXCLUDED_PREFIXES,
                "at most " + MAX_EXCLUDED_PREFIXES + " prefixes can be excluded");
        for (var prefix : request.getExcludePrefixesList()) {
            invalid.throwIf(
                    prefix.isEmpty() || prefix.size() > MAX_PREFIX_BYTES,
                    "an excluded prefix must have 1 to " + MAX_PREFIX_BYTES + " bytes");
        }
    }

    @Override
    public void authorize(Permissions caller, State state) {
        caller.requireRead(KeyRange.of(request.getKey(), request.getRangeEnd()));
    }

    @Override
    public Cost cost(State state) {
        return Cost.PAGE;
    }

    @Override
    public Result read(State state, Permissions caller) {
        return new Result(page(state), null, null);
    }

    /** Returns the response for a valid request, without checking permissions. Blocking I/O. */
    public ChangesResponse page(State state) {
        long compacted = Math.max(0, state.store().compactedRevision());
        long revision = state.store().revision();
        var after = Position.endOf(request.getAfterRevision() == 0 ? compacted : request.getAfterRevision());
        var before = Position.endOf(request.getToRevision() == 0 ? revision : request.getToRevision());
        EtcdError.FUTURE_REVISION.throwIf(Math.max(after.main(), before.main()) > revision);
        var jumps = state.store().jumps();
        EtcdError.COMPACTED.throwIf(
                before.main() < compacted || jumps.isLost(after.main()) || jumps.isLost(before.main()));
        if (!request.getPageToken().isEmpty()) {
            var token = request.getPageToken().asReadOnlyByteBuffer();
            var last = new Position(token.getLong(), token.getInt());
            if (!request.getNewestFirst()) after = last;
            else if (last.compareTo(before) < 0) before = last;
        }
        EtcdError.COMPACTED.throwIf(after.compareTo(Position.endOf(compacted)) < 0);

        var history = new RangeHistory(state.store(), KeyRange.of(request.getKey(), request.getRangeEnd()));
        int limit = limit(request.getLimit());
        var filter = new RangeHistory.Filter(request.getDeletesOnly(), new Prefixes(request.getExcludePrefixesList()));
        var page = request.getByRevision()
                ? history.revisions(
                        after.main(), before.main(), filter, request.getNewestFirst(), Math.min(limit, MAX_REVISIONS))
                : history.changes(after, before, filter, request.getNewestFirst(), limit);
        var response =
                ChangesResponse.newBuilder().setHeader(state.header(revision)).setCompactRevision(compacted);
        for (var event : page.events()) {
            var span = RevisionTimes.of(state).spanOf(event.getKv().getModRevision());
            var change = Change.newBuilder()
                    .setEvent(request.getKeysOnly() ? withoutValues(event) : event)
                    .setUnixMillis(span.lastMillis())
                    .setPrecisionMillis(span.lastMillis() - span.firstMillis());
            if (request.getByRevision()) change.setSummary(page.summaries().get(response.getChangesCount()));
            response.addChanges(change);
        }
        if (after.compareTo(Position.endOf(state.store().compactedRevision())) < 0) {
            throw new ReadCompactedException(compacted);
        }
        var last = page.last();
        if (last != null) {
            var token = ByteBuffer.allocate(TOKEN_BYTES).putLong(last.main()).putInt(last.sub());
            response.setNextPageToken(ByteString.copyFrom(token.array()));
        }
        return response.build();
    }

    private static Event withoutValues(Event event) {
        var stripped = event.toBuilder();
        stripped.getKvBuilder().clearValue();
        if (event.hasPrevKv()) stripped.getPrevKvBuilder().clearValue();
        return stripped.build();
    }

    static int limit(long requested) {
        return requested <= 0 ? DEFAULT_LIMIT : (int) Math.min(requested, MAX_LIMIT);
    }
}
