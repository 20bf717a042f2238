package io.actd.extensions.timetravel;

import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.extension.RevisionAtRequest;
import io.actd.protocol.extension.RevisionAtResponse;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.Query;
import io.actd.statemachine.operation.State;
import java.time.Instant;

/**
 * Returns the revision that was current at a time; for a future time, the current one. Fails with
 * {@link EtcdError#TIME_COMPACTED} or {@link EtcdError#TIME_UNKNOWN} if that revision cannot be read or is not known,
 * and with {@link EtcdError#TIME_INEXACT} if there are several candidates and the request does not allow that.
 */
public record RevisionAt(RevisionAtRequest request) implements Query, Operation.ForUser {
    @Override
    public Policy policy() {
        return Changes.policy(request.getSerializable());
    }

    @Override
    public Cost cost(State state) {
        return Cost.PAGE;
    }

    @Override
    public Result read(State state, Permissions caller) {
        long millis = request.getUnixMillis();
        long nowMillis = state.clock().epochMillis();
        var recorded = RevisionTimes.of(state).spans();
        var spans = TimeSpan.plausible(recorded, nowMillis);
        long compacted = state.store().compactedRevision();
        long revision = state.store().revision();
        var response = RevisionAtResponse.newBuilder().setHeader(state.header(revision));
        int ended = TimeSpan.countEnded(spans, millis);
        if (millis >= nowMillis && ended == spans.size()) {
            return Result.of(response.setRevision(revision).setLatestRevision(revision));
        }
        if (ended > 0 && spans.get(ended - 1).revision() >= compacted) {
            var found = spans.get(ended - 1);
            // The earliest time at which a later revision may have been written.
            long next = ended < spans.size() ? spans.get(ended).firstMillis() : found.lastMillis();
            // The last write of the next span is certainly later. Without such a span, the rest has a wrong clock.
            long last = ended < spans.size()
                    ? spans.get(ended).revision() - 1
                    : recorded.getLast().revision();
            response.setRevision(found.revision()).setLatestRevision(found.revision());
            if (next > millis || last <= found.revision()) return Result.of(response);
            EtcdError.TIME_INEXACT.throwIf(
                    !request.getAllowInexact(), "it is one from " + found.revision() + " to " + last);
            return Result.of(response.setLatestRevision(last).setPrecisionMillis(millis - next + 1));
        }
        var oldest = spans.stream()
                .filter(span -> span.revision() >= compacted)
                .map(span -> "the oldest time that can be read is " + Instant.ofEpochMilli(span.lastMillis())
                        + ", at revision " + span.revision())
                .findFirst();
        boolean gone = ended > 0 || RevisionTimes.of(state).millisOf(compacted) > 0;
        if (!gone) throw new RequestException(EtcdError.TIME_UNKNOWN, oldest.orElse(""));
        throw new RequestException(
                EtcdError.TIME_COMPACTED,
                oldest.map(text -> text + "; ").orElse("")
                        + "to read older times from a continuous backup, run actdctl with --backup LOCATION");
    }
}
