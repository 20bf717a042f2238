package io.actd.testkit.check;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import java.util.List;
import java.util.Set;

/**
 * The record of all calls and watches of one cluster.
 *
 * @param operations calls of all clients, in any order
 * @param log every event since revision 2, from a watch of all keys
 * @param watches other watches
 * @param expirableLeases leases that may end by themselves
 */
public record History(List<Operation> operations, List<Event> log, List<Watch> watches, Set<Long> expirableLeases) {
    public History {
        operations = List.copyOf(operations);
        log = List.copyOf(log);
        watches = List.copyOf(watches);
        expirableLeases = Set.copyOf(expirableLeases);
    }

    /** A history in which no lease expires. */
    public History(List<Operation> operations, List<Event> log, List<Watch> watches) {
        this(operations, log, watches, Set.of());
    }

    /**
     * An answer to a watch, with its time.
     *
     * @param nanos the time after the answer came, by the clock of all calls
     */
    public record TimedResponse(long nanos, WatchResponse response) {
        /** The revision that the member had applied at least; 0 if the answer does not show it. */
        long observedRevision() {
            int events = response.getEventsCount();
            long last = events == 0 ? 0 : response.getEvents(events - 1).getKv().getModRevision();
            return Math.max(response.getHeader().getRevision(), last);
        }
    }

    /**
     * One watch: its range, its start revision, and all answers to it, reconnects included.
     *
     * @param from the first revision whose events it must show
     * @param puts false if puts are filtered out
     * @param deletes false if deletes are filtered out
     * @param prevKv whether it requested the previous pairs
     */
    public record Watch(
            ByteString key,
            ByteString rangeEnd,
            long from,
            boolean puts,
            boolean deletes,
            boolean prevKv,
            List<TimedResponse> timedResponses) {
        public Watch {
            timedResponses = List.copyOf(timedResponses);
        }

        /** A watch without filters. */
        public Watch(ByteString key, ByteString rangeEnd, long from, List<TimedResponse> timedResponses) {
            this(key, rangeEnd, from, true, true, false, timedResponses);
        }

        /** All answers, without their times. */
        public List<WatchResponse> responses() {
            return timedResponses.stream().map(TimedResponse::response).toList();
        }
    }

    /** A broken promise, with its evidence. */
    public record Violation(Rule rule, String evidence) {
        private static final int MAX_EVIDENCE_CHARS = 1_500;

        public Violation {
            evidence = evidence.replaceAll("\\s+", " ");
            evidence = evidence.substring(0, Math.min(evidence.length(), MAX_EVIDENCE_CHARS));
        }
    }

    /** The promises, one sentence each. */
    public enum Rule {
        /** Revisions in the log rise by one, and a revision names a key once unless it was put and deleted. */
        LOG_ORDER,
        /** The revision of an acknowledged write is in the log. */
        NO_LOST_WRITE,
        /** A revision belongs to one write. */
        ONE_WRITE_PER_REVISION,
        /** Every revision was made by a known write or an expired lease. */
        NO_ORPHAN_REVISION,
        /** A write is executed at most once, even if its outcome is unknown. */
        AT_MOST_ONCE,
        /** A refused write is not executed. */
        NO_REJECTED_WRITE,
        /** A revision has exactly the events its write makes there. */
        CORRECT_EVENTS,
        /** An answer equals that of the model at its revision. */
        CORRECT_RESPONSE,
        /** No answer is older than a revision that was complete, or shown to a watch, before the call; a write is newer. */
        NOT_STALE,
        /** The revisions in a member's answers to one client never go back, not even those of serializable reads. */
        MONOTONIC_SESSION,
        /** No answer shows a write that was called only after the answer. */
        NOT_FROM_THE_FUTURE,
        /** Calls and watches are refused as compacted only after a client has requested a compaction that far. */
        TRUE_COMPACTION,
        /** A watch shows events in the order of the log. */
        WATCH_ORDERED,
        /** A watch shows no event twice. */
        WATCH_UNIQUE,
        /** A watch shows all events of its range up to the last it shows. */
        WATCH_RELIABLE,
        /** A watch begins, at first and after each break, with the first event from its start revision on. */
        WATCH_RESUMABLE,
        /** All events of a revision come in one answer. */
        WATCH_ATOMIC,
        /** A watch shows only events that are in the log, in its range and not filtered out. */
        WATCH_TRUE_EVENTS,
        /** A progress note comes after all events up to its revision. */
        WATCH_TRUE_PROGRESS,
        /** A previous pair is correct, and is missing only if there was none or if it may be compacted already. */
        WATCH_TRUE_PREVIOUS,
        /** A watch is cancelled as compacted only if it still needs a revision below the compacted one. */
        WATCH_GOES_ON,
        /** A lease lives at least as long as granted after its grant or an answered keep-alive. */
        LEASE_NOT_EARLY,
        /** A lease that ended or was revoked is never renewed. */
        LEASE_STAYS_GONE,
        /** No pair has a lease that has ended, and no pair can be attached to it. */
        LEASE_LEAVES_NOTHING,
        /** A lease that is no longer renewed ends in time. */
        LEASE_NOT_LATE
    }
}
