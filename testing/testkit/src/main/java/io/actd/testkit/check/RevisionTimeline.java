package io.actd.testkit.check;

import io.actd.protocol.api.CompactionRequest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

/** Finds, in logarithmic time, the highest revision that was reached before a given time. */
final class RevisionTimeline {
    /** From that time on, at least this revision is reached. */
    private record Reached(long nanos, long revision) {}

    private final long[] times;
    private final long[] largestRevision; // of all revisions reached at or before times[i]

    private RevisionTimeline(List<Reached> reached) {
        List<Reached> byTime = reached.stream()
                .sorted(Comparator.comparingLong(Reached::nanos))
                .toList();
        times = new long[byTime.size()];
        largestRevision = new long[byTime.size()];
        long largest = 0;
        for (int i = 0; i < times.length; i++) {
            largest = Math.max(largest, byTime.get(i).revision());
            times[i] = byTime.get(i).nanos();
            largestRevision[i] = largest;
        }
    }

    /** The complete revisions: those that a response or a watch has shown. */
    static RevisionTimeline completed(History history) {
        List<Reached> reached = new ArrayList<>();
        for (Operation operation : history.operations()) {
            if (operation.outcome() instanceof Operation.Success success)
                reached.add(new Reached(operation.returnNanos(), Operation.revision(success.response())));
        }
        for (History.Watch watch : history.watches()) {
            for (History.TimedResponse timed : watch.timedResponses()) {
                reached.add(new Reached(timed.nanos(), timed.observedRevision()));
            }
        }
        return new RevisionTimeline(reached);
    }

    /** The revisions of requested compactions, without rejected requests. */
    static RevisionTimeline requestedCompactions(History history) {
        List<Reached> reached = new ArrayList<>();
        for (Operation operation : history.operations()) {
            boolean rejected = operation.outcome() instanceof Operation.Failure;
            if (!rejected && operation.request() instanceof CompactionRequest compaction)
                reached.add(new Reached(operation.callNanos(), compaction.getRevision()));
        }
        return new RevisionTimeline(reached);
    }

    /** The largest revision that was reached before this time; 0 if none was. */
    long before(long nanos) {
        int at = Arrays.binarySearch(times, nanos);
        int firstNotBefore = at < 0 ? -at - 1 : at;
        while (firstNotBefore > 0 && times[firstNotBefore - 1] == nanos) {
            firstNotBefore--;
        }
        return firstNotBefore == 0 ? 0 : largestRevision[firstNotBefore - 1];
    }
}
