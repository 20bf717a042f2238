package io.actd.actors.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.actd.actors.dispatch.EventLoop;
import io.actd.actors.member.ManualClock;
import io.actd.persistence.mvcc.revision.RevisionEvents;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class WatchActivityTest {

    private final WatchFixture fixture = new WatchFixture();
    private final WatchActivity activity = fixture.activity;

    @AfterEach
    void close() {
        fixture.close();
    }

    @Test
    void revisionsWithoutAStream_areNotPublishedButLaterWatchesGetThem() {
        var first = fixture.open();
        first.created(WatchClient.watch("k"));
        first.eventsUpTo(fixture.put("k", "published"));
        first.close();
        fixture.awaitCounts(0, 0, 0);
        long skipped = fixture.put("k", "skipped");
        assertFalse(activity.onApplied(List.of(new RevisionEvents(skipped, List.of()))));

        var second = fixture.open();
        var created = second.created(WatchClient.watch("k").setStartRevision(skipped));
        assertEquals(skipped, created.getHeader().getRevision());
        assertEquals(2, second.eventsUpTo(fixture.put("k", "live")).size());
    }

    @Test
    void oldestStreamCloses_hubMovesToTheLoopOfTheNext() {
        var first = fixture.open();
        var second = fixture.open();
        assertSame(first.eventLoop(), activity.eventLoop());
        first.close();
        fixture.awaitCounts(0, 0, 1);
        assertSame(second.eventLoop(), activity.eventLoop());
    }

    @Test
    void manyWatches_leaveTheLoop() {
        var client = fixture.open();
        for (int i = 0; i < WatchActivity.MAX_WATCHERS; i++) client.created(WatchClient.watch("k"));
        fixture.awaitCounts(WatchActivity.MAX_WATCHERS, 0, 1);
        assertNull(activity.eventLoop());
    }

    @Test
    void unsyncedWatch_leavesTheLoop() {
        try (var stalled = new WatchFixture(WatchFixture.SETTINGS, historyRead -> {})) {
            var client = stalled.open();
            stalled.puts(10);
            client.created(WatchClient.watch("k", "l").setStartRevision(1));
            stalled.puts(WatchFixture.SETTINGS.buffer().deliveries() + 500);
            stalled.awaitCounts(1, 1, 1);
            assertNull(stalled.activity.eventLoop());
        }
    }

    @Test
    void revisionWaitsForABusyLoop_hubLeavesIt() {
        var clock = ManualClock.nearOverflow();
        var timed = new WatchActivity(clock);
        var loop = new EventLoop(Runnable::run, () -> false);
        timed.onCounted(1, 0, 1, loop);
        timed.onApplied(List.of(new RevisionEvents(2, List.of())));
        timed.onRouted(2);
        clock.advance(Duration.ofHours(1));
        timed.onApplied(List.of(new RevisionEvents(3, List.of())));
        assertSame(loop, timed.eventLoop());

        clock.advance(WatchActivity.MAX_DELAY.plusMillis(1));
        timed.onApplied(List.of(new RevisionEvents(4, List.of())));
        assertNull(timed.eventLoop());
    }

    @Test
    void largeBatch_leavesTheLoopUntilManySmallOnesHaveFollowed() {
        var client = fixture.open();
        fixture.holdBack();
        fixture.puts(WatchActivity.MAX_EVENTS + 1);
        fixture.publish();
        fixture.puts(WatchActivity.BATCHES_ON_POOL - 1);
        assertNull(activity.eventLoop());
        fixture.puts(1);
        assertSame(client.eventLoop(), activity.eventLoop());
    }
}
