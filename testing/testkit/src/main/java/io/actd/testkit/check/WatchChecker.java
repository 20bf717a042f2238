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
 * Verifies one watch against the log (spec W-12 to W-15, W-20, W-25, W-30). The watch may end anywhere in the log. The check
 * stops at the first answer that breaks a promise, because later violations would only follow from it.
 */
final class WatchChecker {
    /**
     * An event the watch must show.
     *
     * @param before the pair it replaced, null if there was none
     */
    private record Expected(Event event, @Nullable KeyValue before) {}

    private final History.Watch watch;
    private final List<Expected> expected = new ArrayList<>();
    private final List<Violation> violations = new ArrayList<>();
    private int checkedResponses; // number of checked answers
    private int seen; // number of events shown so far
    private long next; // first revision of which events may be missing
    private boolean atStart = true; // no event since the last creation of the watch

    private WatchChecker(List<Event> log, History.Watch watch) {
        this.watch = watch;
        this.next = watch.from();
        Map<ByteString, KeyValue> live = new HashMap<>();
        for (Event checkEvent : log) {
            KeyValue keyValue = checkEvent.getKv();
            if (!KeyRange.contains(watch.key(), watch.rangeEnd(), keyValue.getKey())) {
                continue;
            }
            boolean put = checkEvent.getType() == Event.EventType.PUT;
            KeyValue before = put ? live.put(keyValue.getKey(), keyValue) : live.remove(keyValue.getKey());
            boolean matches = keyValue.getModRevision() >= watch.from() && (put ? watch.puts() : watch.deletes());
            if (matches) {
                expected.add(new Expected(checkEvent, before));
            }
        }
    }

    static List<Violation> check(List<Event> log, RevisionTimeline compactions, History.Watch watch) {
        WatchChecker checker = new WatchChecker(log, watch);
        for (History.TimedResponse checkResponse : watch.timedResponses()) {
            checker.checkedResponses++;
            checker.checkResponse(checkResponse.response(), compactions.before(checkResponse.nanos()));
            if (!checker.violations.isEmpty()) {
                break;
            }
        }
        return checker.violations;
    }

    /** @param compacted the highest revision for which a compaction had been requested when the answer came */
    private void checkResponse(WatchResponse checkResponse, long compacted) {
        if (checkResponse.getCreated()) {
            atStart = true;
        }
        for (Event checkEvent : checkResponse.getEventsList()) {
            if (!checkEvent(checkEvent, compacted)) {
                return;
            }
        }
        if (checkResponse.getEventsCount() > 0) {
            checkAtomic(checkResponse);
        } else if (checkResponse.getCompactRevision() > 0) {
            checkCompactCancellation(checkResponse.getCompactRevision(), compacted);
        } else if (!checkResponse.getCreated() && !checkResponse.getCanceled()) {
            checkProgress(checkResponse.getHeader().getRevision());
        }
    }

    /** Checks an event; false if it is not the next expected event. */
    private boolean checkEvent(Event checkEvent, long compacted) {
        if (seen < expected.size() && expected.get(seen).event().equals(withoutPrevKv(checkEvent))) {
            checkPrevKv(checkEvent, expected.get(seen).before(), compacted);
            seen++;
            atStart = false;
            return true;
        }
        String next = seen < expected.size() ? expected.get(seen).toString() : "nothing";
        report(classify(checkEvent), "event " + seen + " is " + checkEvent + " but the log has " + next);
        return false;
    }

    private Rule classify(Event checkEvent) {
        int at = IntStream.range(0, expected.size())
                .filter(i -> expected.get(i).event().equals(withoutPrevKv(checkEvent)))
                .findFirst()
                .orElse(-1);
        if (at == -1) {
            return Rule.WATCH_TRUE_EVENTS;
        }
        if (at < seen) {
            return Rule.WATCH_UNIQUE;
        }
        if (comesLater(expected.get(seen).event())) {
            return Rule.WATCH_ORDERED;
        }
        return atStart ? Rule.WATCH_RESUMABLE : Rule.WATCH_RELIABLE;
    }

    /** Whether a skipped event comes later, in this answer or another. */
    private boolean comesLater(Event skipped) {
        return watch
                .timedResponses()
                .subList(checkedResponses - 1, watch.timedResponses().size())
                .stream()
                .flatMap(checkResponse -> checkResponse.response().getEventsList().stream())
                .anyMatch(checkEvent -> withoutPrevKv(checkEvent).equals(skipped));
    }

    private void checkAtomic(WatchResponse checkResponse) {
        long last = checkResponse
                .getEvents(checkResponse.getEventsCount() - 1)
                .getKv()
                .getModRevision();
        next = last + 1;
        if (seen < expected.size() && expected.get(seen).event().getKv().getModRevision() == last) {
            report(Rule.WATCH_ATOMIC, "revision " + last + " is split: " + expected.get(seen) + " is missing");
        }
    }

    private void checkProgress(long revision) {
        next = Math.max(next, revision + 1);
        if (seen < expected.size()) {
            long missing = expected.get(seen).event().getKv().getModRevision();
            if (missing <= revision) {
                report(Rule.WATCH_TRUE_PROGRESS, "progress " + revision + " before the event of " + missing);
            }
        }
    }

    /** Spec W-25: the watch ends, and its client continues at the compacted revision, so it loses the events between. */
    private void checkCompactCancellation(long reported, long compacted) {
        if (reported > compacted)
            report(
                    Rule.TRUE_COMPACTION,
                    "told of a compaction to " + reported + ", asked for were some to " + compacted);
        if (next >= reported)
            report(Rule.WATCH_GOES_ON, "needs " + next + ", cancelled for a compaction to " + reported);
    }

    private void checkPrevKv(Event checkEvent, @Nullable KeyValue before, long compacted) {
        boolean requested = watch.prevKv();
        if (checkEvent.hasPrevKv() && (!requested || !checkEvent.getPrevKv().equals(before))) {
            report(Rule.WATCH_TRUE_PREVIOUS, "before it was " + before + ": " + checkEvent);
        }
        boolean mayBeCompacted = checkEvent.getKv().getModRevision() <= compacted; // spec C-4
        if (!checkEvent.hasPrevKv() && requested && before != null && !mayBeCompacted) {
            report(Rule.WATCH_TRUE_PREVIOUS, "before it was " + before + ", but it says nothing: " + checkEvent);
        }
    }

    private static Event withoutPrevKv(Event checkEvent) {
        return checkEvent.toBuilder().clearPrevKv().build();
    }

    private void report(Rule rule, String evidence) {
        violations.add(new Violation(rule, evidence));
    }
}
