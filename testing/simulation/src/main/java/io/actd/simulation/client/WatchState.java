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
    public record Wanted(ByteString key, ByteString rangeEnd, boolean puts, boolean deletes, boolean prevKv) {
        private boolean has(Event event) {
            boolean put = event.getType() == Event.EventType.PUT;
            return (put ? puts : deletes)
                    && KeyRange.contains(key, rangeEnd, event.getKv().getKey());
        }
    }

    private final Wanted wanted;
    private final Recorder recorder;
    private List<History.Answer> answers = new ArrayList<>();
    /** First revision of the record; 0 for "from now on" until the revision is known. */
    private long from;

    private long next;
    /** The start revision of its last creation. */
    private long start;

    /** @param from first revision wanted, 0 for "from now on" */
    public WatchState(Wanted wanted, long from, Recorder recorder) {
        this.wanted = wanted;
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
        return answers.stream()
                .flatMap(answer -> answer.response().getEventsList().stream())
                .toList();
    }

    /** Whether {@code log} has an event of this watch that has not come yet. */
    boolean lacks(List<Event> log) {
        if (next == 0) return true; // not even its creation was answered
        for (int last = log.size() - 1; last >= 0; last--) {
            var event = log.get(last);
            if (event.getKv().getModRevision() < next) return false;
            if (wanted.has(event)) return true;
        }
        return false;
    }

    @Override
    public String toString() {
        return "the watch of %s to %s, puts %s, deletes %s, from %d"
                .formatted(
                        TextFormat.escapeBytes(wanted.key()),
                        TextFormat.escapeBytes(wanted.rangeEnd()),
                        wanted.puts(),
                        wanted.deletes(),
                        next);
    }

    /** The request that creates the watch, also after a break. */
    WatchCreateRequest.Builder create() {
        start = next;
        var create = WatchCreateRequest.newBuilder()
                .setKey(wanted.key())
                .setRangeEnd(wanted.rangeEnd())
                .setStartRevision(start)
                .setProgressNotify(true)
                .setPrevKv(wanted.prevKv());
        if (!wanted.puts()) create.addFilters(FilterType.NOPUT);
        if (!wanted.deletes()) create.addFilters(FilterType.NODELETE);
        return create;
    }

    /** Takes an answer to this watch or to its whole stream. Returns the broken promise; empty if there is none. */
    String took(WatchResponse answer) {
        answers.add(recorder.heard(answer));
        long revision = answer.getHeader().getRevision();
        if (answer.getCreated()) {
            if (next == 0) {
                from = revision + 1;
                next = from;
            }
        } else if (answer.getCompactRevision() > 0) {
            end();
            from = Math.max(next, answer.getCompactRevision());
            next = from;
        } else if (answer.getEventsCount() > 0) {
            next = answer.getEvents(answer.getEventsCount() - 1).getKv().getModRevision() + 1;
        } else if (!answer.getCanceled()) {
            next = Math.max(next, revision + 1); // after a progress note, all changes up to it have come
            if (revision < start) return "WATCH_NOTES_BEGIN_AT_START told of " + revision + " before " + start; // W-22
        }
        return "";
    }

    /** Gives its record to the recorder, and begins a new one. */
    void end() {
        recorder.watched(new History.Watch(
                wanted.key(), wanted.rangeEnd(), from, wanted.puts(), wanted.deletes(), wanted.prevKv(), answers));
        answers = new ArrayList<>();
    }
}
