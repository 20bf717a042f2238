package io.actd.testkit.check;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import io.actd.testkit.check.History.Rule;
import io.actd.testkit.check.History.Violation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Verifies one watch against the log (spec W-12 to W-15, W-20, W-25, W-30). The watch may stop anywhere in the log. The
 * check stops at the first response that violates a rule, because later violations would only follow from it.
 */
final class WatchChecker {
    /**
     * An event the watch must show.
     *
     * @param before the key-value it replaced, null if there was none
     */
    private record Expected(Event event, @Nullable KeyValue before) {}

    private final History.Watch watch;
    private final List<Expected> expected = new ArrayList<>();
    private final List<Violation> violations = new ArrayList<>();
    private int checkedResponses; // number of checked responses
    private int seen; // number of events shown so far
    private long next; // first revision of which events may be missing
    private long lastRevision; // the revision of the last event or progress notification since the last creation
    private boolean atStart = true; // no event since the last creation of the watch

    private WatchChecker(List<Event> log, History.Watch watch) {
        this.watch = watch;
        this.next = watch.from();
        Map<ByteString, KeyValue> live = new HashMap<>();
        for (Event event : log) {
            KeyValue keyValue = event.getKv();
            if (!KeyRange.contains(watch.key(), watch.rangeEnd(), keyValue.getKey())) continue;
            boolean put = event.getType() == Event.EventType.PUT;
            KeyValue before = put ? live.put(keyValue.getKey(), keyValue) : live.remove(keyValue.getKey());
            boolean matches = keyValue.getModRevision() >= watch.from() && (put ? watch.puts() : watch.deletes());
            if (matches) expected.add(new Expected(event, before));
        }
    }

    static List<Violation> check(List<Event> log, RevisionTimeline compactions, History.Watch watch) {
        WatchChecker checker = new WatchChecker(log, watch);
        for (History.TimedResponse timed : watch.timedResponses()) {
            checker.checkedResponses++;
            checker.checkResponse(timed.response(), compactions.before(timed.nanos()));
            if (!checker.violations.isEmpty()) break;
        }
        return checker.violations;
    }

    /** @param compacted the highest revision for which a compaction had been requested when the response came */
    private void checkResponse(WatchResponse response, long compacted) {
        if (response.getCreated()) {
            atStart = true;
            lastRevision = 0;
        }
        for (Event event : response.getEventsList()) {
            if (!checkEvent(event, compacted)) return;
        }
        if (response.getEventsCount() > 0) {
            checkAtomic(response);
        } else if (response.getCompactRevision() > 0) {
            checkCompactCancellation(response.getCompactRevision(), compacted);
        } else if (!response.getCreated() && !response.getCanceled()) {
            checkProgress(response.getHeader().getRevision());
        }
    }

    /** Checks an event; false if it is not the next expected event. */
    private boolean checkEvent(Event event, long compacted) {
        if (seen < expected.size() && expected.get(seen).event().equals(withoutPrevKv(event))) {
            checkPrevKv(event, expected.get(seen).before(), compacted);
            seen++;
            atStart = false;
            return true;
        }
        String next = seen < expected.size() ? expected.get(seen).toString() : "nothing";
        report(classify(event), "event " + seen + " is " + event + " but the log has " + next);
        return false;
    }

    private Rule classify(Event event) {
        int at = IntStream.range(0, expected.size())
                .filter(i -> expected.get(i).event().equals(withoutPrevKv(event)))
                .findFirst()
                .orElse(-1);
        if (at == -1) return Rule.WATCH_TRUE_EVENTS;
        if (at < seen) return Rule.WATCH_UNIQUE;
        if (comesLater(expected.get(seen).event())) return Rule.WATCH_ORDERED;
        return atStart ? Rule.WATCH_RESUMABLE : Rule.WATCH_RELIABLE;
    }

    /** Whether a skipped event comes later, in this response or another. */
    private boolean comesLater(Event skipped) {
        return watch
                .timedResponses()
                .subList(checkedResponses - 1, watch.timedResponses().size())
                .stream()
                .flatMap(timed -> timed.response().getEventsList().stream())
                .anyMatch(event -> withoutPrevKv(event).equals(skipped));
    }

    private void checkAtomic(WatchResponse response) {
        long last = response.getEvents(response.getEventsCount() - 1).getKv().getModRevision();
        next = last + 1;
        lastRevision = last;
        if (seen < expected.size() && expected.get(seen).event().getKv().getModRevision() == last) {
            report(Rule.WATCH_ATOMIC, "revision " + last + " is split: " + expected.get(seen) + " is missing");
        }
    }

    private void checkProgress(long revision) {
        if (revision < lastRevision) {
            report(Rule.WATCH_MONOTONIC_PROGRESS, "progress " + revision + " after " + lastRevision);
        }
        lastRevision = revision;
        next = Math.max(next, revision + 1);
        if (seen < expected.size()) {
            long missing = expected.get(seen).event().getKv().getModRevision();
            if (missing <= revision) {
                report(Rule.WATCH_TRUE_PROGRESS, "progress " + revision + " before the event of " + missing);
            }
        }
    }

    /**
     * Spec W-25: the watch is cancelled, and its client resumes at the compacted revision, losing the events in
     * between.
     */
    private void checkCompactCancellation(long reported, long compacted) {
        if (reported > compacted) {
            report(
                    Rule.TRUE_COMPACTION,
                    "reports a compaction to " + reported + ", but the highest requested is " + compacted);
        }
        if (next >= reported) {
            report(Rule.WATCH_GOES_ON, "needs " + next + ", cancelled for a compaction to " + reported);
        }
    }

    private void checkPrevKv(Event event, @Nullable KeyValue before, long compacted) {
        boolean requested = watch.prevKv();
        if (event.hasPrevKv() && (!requested || !event.getPrevKv().equals(before))) {
            report(Rule.WATCH_TRUE_PREVIOUS, "before it was " + before + ": " + event);
        }
        boolean mayBeCompacted = event.getKv().getModRevision() <= compacted; // spec C-4
        if (!event.hasPrevKv() && requested && before != null && !mayBeCompacted) {
            report(Rule.WATCH_TRUE_PREVIOUS, "before it was " + before + ", but prev_kv is missing: " + event);
        }
    }

    private static Event withoutPrevKv(Event event) {
        return event.toBuilder().clearPrevKv().build();
    }

    private void report(Rule rule, String evidence) {
        violations.add(new Violation(rule, evidence));
    }
}
