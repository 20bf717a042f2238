package io.actd.simulation.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchCreateRequest.FilterType;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.testkit.check.History;
import io.actd.testkit.check.KeyRange;
import java.util.ArrayList;
import java.util.List;

/**
 * One watch over all its streams, with its answers and the next revision. After a break it resumes behind the last received
 * revision (spec W-30), and it relies on progress notifications. If changes were compacted before it got them, its record ends,
 * and a new record begins at the compacted revision.
 */
public final class WatchState {
    /** The keys and kinds of changes that are watched. */
    public record Filter(ByteString key, ByteString rangeEnd, boolean puts, boolean deletes, boolean prevKv) {
        private boolean matches(Event event) {
            boolean put = event.getType() == Event.EventType.PUT;
            return (put ? puts : deletes)
                    && KeyRange.contains(key, rangeEnd, event.getKv().getKey());
        }
    }

    private final Filter filter;
    private final Recorder recorder;
    private List<History.TimedResponse> responses = new ArrayList<>();
    /** First revision of the record; 0 for "from now on" until the revision is known. */
    private long from;

    private long next;
    /** The start revision of its last creation. */
    private long start;

    /** @param from first revision wanted, 0 for "from now on" */
    public WatchState(Filter filter, long from, Recorder recorder) {
        this.filter = filter;
        this.recorder = recorder;
        this.from = from;
        this.next = from;
    }

    /** All changes of its range up to this revision have come. */
    public long seenRevision() {
        return next - 1;
    }

    /** All events in the record so far; complete only if no compaction ended the record. */
    public List<Event> events() {
        return responses.stream()
                .flatMap(timed -> timed.response().getEventsList().stream())
                .toList();
    }

    /** Whether {@code log} has an event of this watch that has not come yet. */
    boolean isMissingEvents(List<Event> log) {
        if (next == 0) return true; // not even its creation was answered
        for (int last = log.size() - 1; last >= 0; last--) {
            var event = log.get(last);
            if (event.getKv().getModRevision() < next) return false;
            if (filter.matches(event)) return true;
        }
        return false;
    }

    @Override
    public String toString() {
        return "the watch of %s to %s, puts %s, deletes %s, from %d"
                .formatted(
                        TextFormat.escapeBytes(filter.key()),
                        TextFormat.escapeBytes(filter.rangeEnd()),
                        filter.puts(),
                        filter.deletes(),
                        next);
    }

    /** The request that creates the watch, also after a break. */
    WatchCreateRequest.Builder create() {
        start = next;
        var create = WatchCreateRequest.newBuilder()
                .setKey(filter.key())
                .setRangeEnd(filter.rangeEnd())
                .setStartRevision(start)
                .setProgressNotify(true)
                .setPrevKv(filter.prevKv());
        if (!filter.puts()) create.addFilters(FilterType.NOPUT);
        if (!filter.deletes()) create.addFilters(FilterType.NODELETE);
        return create;
    }

    /** Takes an answer to this watch or to its whole stream. Returns the broken promise; empty if there is none. */
    String onResponse(WatchResponse response) {
        responses.add(recorder.timestamp(response));
        long revision = response.getHeader().getRevision();
        if (response.getCreated()) {
            if (next == 0) {
                from = revision + 1;
                next = from;
            }
        } else if (response.getCompactRevision() > 0) {
            finishRecording();
            from = Math.max(next, response.getCompactRevision());
            next = from;
        } else if (response.getEventsCount() > 0) {
            next = response.getEvents(response.getEventsCount() - 1).getKv().getModRevision() + 1;
        } else if (!response.getCanceled()) {
            next = Math.max(next, revision + 1); // after a progress note, all changes up to it have come
            if (revision < start) return "WATCH_NOTES_BEGIN_AT_START told of " + revision + " before " + start; // W-22
        }
        return "";
    }

    /** Gives its record to the recorder, and begins a new one. */
    void finishRecording() {
        recorder.recordWatch(new History.Watch(
                filter.key(), filter.rangeEnd(), from, filter.puts(), filter.deletes(), filter.prevKv(), responses));
        responses = new ArrayList<>();
    }
}
