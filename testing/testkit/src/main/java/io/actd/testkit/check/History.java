package io.actd.testkit.check;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import java.util.List;
import java.util.Set;

/**
 * All calls and watches that clients recorded against one cluster.
 *
 * @param operations the calls of all clients, in any order
 * @param log every event since revision 2, from a watch of all keys
 * @param watches the other watches
 * @param expirableLeases the ids of the leases that may expire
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
     * A watch response with its arrival time.
     *
     * @param nanos taken after the response arrived, on the same clock as all calls
     */
    public record TimedResponse(long nanos, WatchResponse response) {
        /** Returns a revision that the member must have applied; 0 if the response shows none. */
        long observedRevision() {
            int events = response.getEventsCount();
            long last = events == 0 ? 0 : response.getEvents(events - 1).getKv().getModRevision();
            return Math.max(response.getHeader().getRevision(), last);
        }
    }

    /**
     * One watch: its range, its start revision, and all its responses across reconnects.
     *
     * @param from the first revision whose events it must deliver
     * @param puts false if puts are filtered out
     * @param deletes false if deletes are filtered out
     * @param prevKv whether it requested previous key-values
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

        /** All responses, without their times. */
        public List<WatchResponse> responses() {
            return timedResponses.stream().map(TimedResponse::response).toList();
        }
    }

    /** A violated rule, with its evidence. */
    public record Violation(Rule rule, String evidence) {
        private static final int MAX_EVIDENCE_CHARS = 1_500;

        public Violation {
            evidence = evidence.replaceAll("\\s+", " ");
            evidence = evidence.substring(0, Math.min(evidence.length(), MAX_EVIDENCE_CHARS));
        }
    }

    /** The guarantees that the checkers verify. */
    public enum Rule {
        /** Revisions in the log increase by one, and a revision contains a key once unless it was put and deleted. */
        LOG_ORDER,
        /** The revision of an acknowledged write is in the log. */
        NO_LOST_WRITE,
        /** A revision belongs to one write. */
        ONE_WRITE_PER_REVISION,
        /** Every revision was made by a known write or an expired lease. */
        NO_ORPHAN_REVISION,
        /** A write is executed at most once, even if its outcome is unknown. */
        AT_MOST_ONCE,
        /** A rejected write is not executed. */
        NO_REJECTED_WRITE,
        /** A revision has exactly the events that its write produces in the model. */
        CORRECT_EVENTS,
        /** A response equals that of the model at its revision. */
        CORRECT_RESPONSE,
        /**
         * No response is older than a revision that was complete, or shown to a watch, before the call; a write is
         * newer.
         */
        NOT_STALE,
        /** The revisions in a member's responses to one client never decrease, not even for serializable reads. */
        MONOTONIC_SESSION,
        /** No response shows a write that was called only after the response. */
        NOT_FROM_THE_FUTURE,
        /** Calls and watches are rejected as compacted only after a client has requested a compaction that far. */
        TRUE_COMPACTION,
        /** A watch delivers events in the order of the log. */
        WATCH_ORDERED,
        /** A watch delivers no event twice. */
        WATCH_UNIQUE,
        /** A watch delivers all events of its range up to the last one that it delivers. */
        WATCH_RELIABLE,
        /** A watch starts, initially and after each reconnect, with the first event at or after its start revision. */
        WATCH_RESUMABLE,
        /** All events of a revision come in one response. */
        WATCH_ATOMIC,
        /** A watch delivers only events that are in the log, in its range and not filtered out. */
        WATCH_TRUE_EVENTS,
        /** A progress notification comes after all events up to its revision. */
        WATCH_TRUE_PROGRESS,
        /** A progress notification names no lower revision than an earlier event or notification. */
        WATCH_MONOTONIC_PROGRESS,
        /** A previous key-value is correct, and is missing only if there was none or if it may be compacted already. */
        WATCH_TRUE_PREVIOUS,
        /** A watch is cancelled as compacted only if it still needs a revision below the compacted one. */
        WATCH_GOES_ON,
        /** A lease lives for at least its TTL after its grant or a successful keep-alive. */
        LEASE_NOT_EARLY,
        /** A lease that expired or was revoked is never renewed. */
        LEASE_STAYS_GONE,
        /** No key is attached to a lease that is gone, and none can be attached to it. */
        LEASE_LEAVES_NOTHING,
        /** No revision has more keys or bytes under a prefix than its quota allows. */
        WITHIN_QUOTA,
        /** The reported usage of a quota equals the keys and bytes under its prefix. */
        CORRECT_USAGE
    }
}
