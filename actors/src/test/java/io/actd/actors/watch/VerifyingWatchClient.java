package io.actd.actors.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** A client that checks each response against the log of all writes, with one method per guarantee. */
final class VerifyingWatchClient {
    final WatchClient client;
    private final EventLog writes;
    private final Deque<WatchCreateRequest> asked = new ArrayDeque<>();
    private final Map<Long, Expected> watches = new LinkedHashMap<>();
    private final Set<Long> canceling = new HashSet<>();
    private final List<WatchResponse> fragments = new ArrayList<>();
    private long lastManualProgress;
    private @Nullable Throwable broken;

    /** The next events that a watch must deliver. */
    private static final class Expected {
        final WatchCreateRequest create;
        final WatchSpec spec;
        long next;

        Expected(WatchCreateRequest create, long id, long next) {
            this.create = create;
            this.spec = WatchSpec.of(create, id);
            this.next = next;
        }
    }

    VerifyingWatchClient(WatchClient client, EventLog writes) {
        this.client = client;
        this.writes = writes;
    }

    void create(WatchCreateRequest.Builder create) {
        asked.add(create.build());
        client.create(create);
    }

    void cancelOne(SplittableRandom random) {
        var ids =
                watches.keySet().stream().filter(id -> !canceling.contains(id)).toList();
        if (ids.isEmpty()) return;
        long id = ids.get(random.nextInt(ids.size()));
        canceling.add(id);
        client.cancel(id);
    }

    /** Returns requests that recreate these watches from their next revisions. */
    List<WatchCreateRequest.Builder> resumed() {
        return watches.values().stream()
                .map(watch -> watch.create.toBuilder().setStartRevision(watch.next))
                .toList();
    }

    boolean isCompleteTo(long revision) {
        return asked.isEmpty()
                && canceling.isEmpty()
                && watches.values().stream().noneMatch(w -> writes.nextExpected(w.spec, w.next, revision) != null);
    }

    long lastManualProgress() {
        return lastManualProgress;
    }

    /**
     * True if a progress request must get a response: there are watches, and none waits for a future revision (spec
     * W-23).
     */
    boolean expectsProgress(long revision) {
        return !watches.isEmpty() && watches.values().stream().allMatch(w -> w.spec.startRevision() <= revision);
    }

    /** Checks everything that has arrived. After a failure every further check fails, too. */
    void check() {
        try {
            for (var response = client.inbox.poll(); response != null; response = client.inbox.poll()) accept(response);
        } catch (AssertionError e) {
            broken = broken == null ? e : broken;
        }
        if (broken != null) throw new AssertionError(broken);
    }

    private void accept(WatchResponse response) {
        if (response.getCreated()) onCreated(response);
        else if (response.getCanceled()) onCanceled(response);
        else if (response.getEventsCount() > 0) onEvents(response);
        else onProgress(response);
    }

    private void onCreated(WatchResponse response) { // spec W-2, W-6, W-7
        var create = asked.remove();
        if (create.getStartRevision() < 0) {
            assertEquals(-1, response.getWatchId());
            return;
        }
        long registered = response.getHeader().getRevision();
        long start = create.getStartRevision() == 0 ? registered + 1 : create.getStartRevision();
        var before = watches.put(response.getWatchId(), new Expected(create, response.getWatchId(), start));
        assertNull(before, "an id twice");
    }

    private void onCanceled(WatchResponse response) { // spec W-25, W-27
        long id = response.getWatchId();
        var watch = watches.remove(id);
        assertNotNull(watch, () -> "cancelled but unknown: " + response);
        boolean asked = canceling.remove(id);
        if (response.getCompactRevision() == 0) {
            assertTrue(asked, "cancelled by nobody");
            return;
        }
        assertTrue(watch.next < response.getCompactRevision(), "cancelled although it needs nothing compacted");
        assertTrue(response.getCompactRevision() <= writes.compactedRevision());
        assertEquals(0, response.getHeader().getRevision());
    }

    private void onEvents(WatchResponse response) {
        fragments.add(response);
        if (response.getFragment()) return;
        List<Event> events = new ArrayList<>();
        for (var fragment : fragments) {
            assertEquals(response.getWatchId(), fragment.getWatchId(), "another watch between fragments");
            assertEquals(response.getHeader(), fragment.getHeader());
            events.addAll(fragment.getEventsList());
        }
        fragments.clear();
        var watch = watches.get(response.getWatchId());
        assertNotNull(watch, () -> "events of no watch: " + response);
        writes.countChecked(events.size());
        while (!events.isEmpty()) events = checkRevision(watch, events);
        assertTrue(response.getHeader().getRevision() >= watch.next - 1, "header below the events"); // spec W-16
        assertTrue(response.getHeader().getRevision() <= writes.lastRevision());
        assertNull(
                writes.nextExpected(watch.spec, watch.next, response.getHeader().getRevision()),
                "header ahead of the events"); // apisix#12015
    }

    /**
     * Checks that the events are exactly those of the next revision that is due, and all of them (spec W-14, W-15). So
     * they are ordered, unique, atomic and free of gaps.
     */
    private List<Event> checkRevision(Expected watch, List<Event> events) {
        var expected = writes.nextExpected(watch.spec, watch.next, writes.lastRevision());
        assertNotNull(expected, () -> "more than was written: " + events);
        int count = expected.getValue().size();
        assertTrue(count <= events.size(), () -> "a torn revision: " + events + " of " + expected);
        for (int i = 0; i < count; i++) {
            var event = events.get(i);
            assertEquals(
                    expected.getValue().get(i), event.toBuilder().clearPrevKv().build());
            checkPrevious(watch, event);
        }
        watch.next = expected.getKey() + 1;
        return events.subList(count, events.size());
    }

    private void checkPrevious(Expected watch, Event event) { // spec W-12
        var previous = watch.spec.prevKv() ? writes.previous(event) : null;
        boolean compacted = event.getKv().getModRevision() - 1 < writes.compactedRevision();
        if (event.hasPrevKv()) assertEquals(previous, event.getPrevKv());
        else assertTrue(previous == null || compacted, () -> "no previous key-value: " + event);
    }

    private void onProgress(WatchResponse response) { // spec W-20 to W-23
        long revision = response.getHeader().getRevision();
        if (response.getWatchId() == WatchSpec.NO_ID) {
            assertTrue(expectsProgress(revision));
            watches.values().forEach(watch -> checkProgress(watch, revision));
            lastManualProgress = revision;
        } else {
            var watch = watches.get(response.getWatchId());
            assertNotNull(watch, () -> "progress of no watch: " + response);
            assertTrue(watch.spec.progressNotify());
            assertTrue(watch.spec.startRevision() <= revision, "progress of the future");
            checkProgress(watch, revision);
        }
    }

    private void checkProgress(Expected watch, long revision) {
        assertNull(writes.nextExpected(watch.spec, watch.next, revision), "progress ahead of events");
    }
}
