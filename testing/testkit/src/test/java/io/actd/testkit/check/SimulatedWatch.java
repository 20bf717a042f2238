package io.actd.testkit.check;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * Makes the responses that a correct server gives to a watch, with broken streams and progress notifications. Events
 * sent late may be compacted by then: the server leaves out their previous key-values, or cancels the watch.
 */
final class SimulatedWatch {
    private static final int MAX_DELAY_NANOS = 400;
    private static final int MAX_LATENCY_NANOS = 50;

    private final SplittableRandom random;
    private final boolean prevKv;
    private final SimulatedHistory.Timeline timeline;
    private final List<History.TimedResponse> responses = new ArrayList<>();
    private long now;
    private boolean cancelled;

    private SimulatedWatch(SplittableRandom random, boolean prevKv, SimulatedHistory.Timeline timeline) {
        this.random = random;
        this.prevKv = prevKv;
        this.timeline = timeline;
    }

    /** Watch 0 covers all keys, 1 covers a range, 2 leaves out puts, 3 leaves out deletes. */
    static History.Watch of(List<Event> log, SimulatedHistory.Timeline timeline, int which, SplittableRandom random) {
        ByteString from = which == 1 ? ByteString.copyFromUtf8("key 1") : KeyRange.ZERO;
        ByteString end = which == 1 ? ByteString.copyFromUtf8("key 4") : KeyRange.ZERO;
        boolean prevKv = which != 2 || random.nextBoolean();
        long start = 1 + random.nextInt(10);
        SimulatedWatch watch = new SimulatedWatch(random, prevKv, timeline);
        var request = new History.Watch(from, end, start, which != 2, which != 3, prevKv, List.of());
        watch.run(log, request);
        return new History.Watch(from, end, start, which != 2, which != 3, prevKv, watch.responses);
    }

    private void run(List<Event> log, History.Watch wanted) {
        add(created());
        Map<ByteString, KeyValue> live = new HashMap<>();
        WatchResponse.Builder response = WatchResponse.newBuilder();
        long last = 1;
        for (Event event : log) {
            if (cancelled) return;
            long revision = event.getKv().getModRevision();
            if (revision != last) {
                boolean more = random.nextInt(5) == 0; // one response may hold several revisions
                if (!more) response = send(response, last);
                last = revision;
            }
            KeyValue before = live.get(event.getKv().getKey());
            if (event.getType() == Event.EventType.PUT) live.put(event.getKv().getKey(), event.getKv());
            else live.remove(event.getKv().getKey());
            if (revision >= wanted.from() && matches(wanted, event)) {
                response.addEvents(
                        prevKv && before != null
                                ? event.toBuilder().setPrevKv(before).build()
                                : event);
            }
        }
        send(response, last);
    }

    private static boolean matches(History.Watch watch, Event event) {
        boolean put = event.getType() == Event.EventType.PUT;
        return KeyRange.contains(watch.key(), watch.rangeEnd(), event.getKv().getKey())
                && (put ? watch.puts() : watch.deletes());
    }

    private WatchResponse.Builder send(WatchResponse.Builder response, long revision) {
        now = Math.max(now, timeline.createdNanos(revision) + random.nextInt(MAX_DELAY_NANOS));
        long compacted = timeline.compactedAt(now);
        if (response.getEventsCount() > 0
                && Histories.revision(response.getEvents(0)) < compacted
                && random.nextBoolean()) {
            cancelled = true;
            add(WatchResponse.newBuilder()
                    .setCanceled(true)
                    .setCompactRevision(compacted)
                    .build());
            return response;
        }
        if (response.getEventsCount() > 0) {
            add(withoutCompacted(response, compacted)
                    .setHeader(header(revision))
                    .build());
        }
        if (random.nextInt(8) == 0) {
            add(WatchResponse.newBuilder().setHeader(header(revision)).build());
        }
        if (random.nextInt(8) == 0) add(created());
        return WatchResponse.newBuilder();
    }

    private void add(WatchResponse response) {
        now += random.nextInt(MAX_LATENCY_NANOS);
        responses.add(new History.TimedResponse(now, response));
    }

    /** Leaves out previous key-values that are compacted (spec W-12, C-4). */
    private static WatchResponse.Builder withoutCompacted(WatchResponse.Builder response, long compacted) {
        for (Event.Builder event : response.getEventsBuilderList()) {
            if (event.getKv().getModRevision() <= compacted) event.clearPrevKv();
        }
        return response;
    }

    static WatchResponse created() {
        return WatchResponse.newBuilder().setCreated(true).build();
    }

    static ResponseHeader header(long revision) {
        return ResponseHeader.newBuilder().setRevision(revision).build();
    }
}
