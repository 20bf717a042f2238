package io.actd.testkit.check;

import io.actd.protocol.api.CompactionRequest;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Finds, in logarithmic time, the highest revision that was reached before a given time. */
final class RevisionTimeline {
    /** The highest revision that was reached at or before each time. */
    private final NavigableMap<Long, Long> reached;

    private RevisionTimeline(NavigableMap<Long, Long> reached) {
        this.reached = reached;
        long highest = 0;
        for (var entry : reached.entrySet()) {
            highest = Math.max(highest, entry.getValue());
            entry.setValue(highest);
        }
    }

    /** The complete revisions: those that a response or a watch has shown. */
    static RevisionTimeline completed(History history) {
        var reached = new TreeMap<Long, Long>();
        for (Operation operation : history.operations()) {
            if (operation.outcome() instanceof Operation.Success success) {
                reached.merge(operation.returnNanos(), Operation.revision(success.response()), Math::max);
            }
        }
        for (History.Watch watch : history.watches()) {
            for (History.TimedResponse timed : watch.timedResponses()) {
                reached.merge(timed.nanos(), timed.observedRevision(), Math::max);
            }
        }
        return new RevisionTimeline(reached);
    }

    /** The revisions of requested compactions, without rejected requests. */
    static RevisionTimeline requestedCompactions(History history) {
        var reached = new TreeMap<Long, Long>();
        for (Operation operation : history.operations()) {
            boolean rejected = operation.outcome() instanceof Operation.Failure;
            if (!rejected && operation.request() instanceof CompactionRequest compaction) {
                reached.merge(operation.callNanos(), compaction.getRevision(), Math::max);
            }
        }
        return new RevisionTimeline(reached);
    }

    /** The largest revision that was reached before this time; 0 if none was. */
    long before(long nanos) {
        var last = reached.lowerEntry(nanos);
        return last == null ? 0 : last.getValue();
    }
}
