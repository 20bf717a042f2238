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
 * One watch across all its streams, with its responses and its next revision. After a disconnect it resumes after the
 * last received revision (spec W-30), relying on progress notifications. If events were compacted before it received
 * them, its recording ends, and a new one starts at the compacted revision.
 */
public final class WatchState {
    /** The key range and the event types of a watch. */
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
    /** The first revision of the recording; 0 for "from now on" until that revision is known. */
    private long from;

    private long next;
    /** The start revision of the last create request. */
    private long start;

    /**
     * Creates a watch that is not yet on a stream.
     *
     * @param from the start revision; 0 for "from now on"
     */
    public WatchState(Filter filter, long from, Recorder recorder) {
        this.filter = filter;
        this.recorder = recorder;
        this.from = from;
        this.next = from;
    }

    /** Returns the revision up to which all matching events have arrived. */
    public long seenRevision() {
        return next - 1;
    }

    /** Returns all events of the current recording; complete only if no compaction has cancelled the watch. */
    public List<Event> events() {
        return responses.stream()
                .flatMap(timed -> timed.response().getEventsList().stream())
                .toList();
    }

    /** Returns whether {@code log} has a matching event that has not arrived yet. */
    boolean isMissingEvents(List<Event> log) {
        if (next == 0) return true; // not even its creation is confirmed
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

    /** Returns the request that creates or resumes the watch. */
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

    /** Handles a response for this watch or for its whole stream. Returns the violation; empty if there is none. */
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
            next = Math.max(next, revision + 1); // progress covers all events up to its revision
            if (revision < start) {
                return "WATCH_PROGRESS_FROM_START progress at " + revision + " before " + start; // W-22
            }
        }
        return "";
    }

    /** Passes the current recording to the recorder, and starts a new one. */
    void finishRecording() {
        recorder.recordWatch(new History.Watch(
                filter.key(), filter.rangeEnd(), from, filter.puts(), filter.deletes(), filter.prevKv(), responses));
        responses = new ArrayList<>();
    }
}
