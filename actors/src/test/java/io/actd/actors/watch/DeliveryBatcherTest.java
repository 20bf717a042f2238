package io.actd.actors.watch;

import static org.junit.jupiter.api.Assertions.*;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.actors.member.ManualClock;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class DeliveryBatcherTest {
    private final ManualClock clock = new ManualClock();
    private final ManualExecutor disk = new ManualExecutor();
    private final WatchFixture fixture = new WatchFixture(WatchFixture.SETTINGS, disk, clock);
    private final List<WatchClient> streams =
            Stream.generate(fixture::open).limit(DeliveryBatcher.MIN_STREAMS).toList();
    private final WatchClient other = fixture.open();

    @BeforeEach
    void createWatches() {
        streams.forEach(stream -> stream.created(WatchClient.watch("k")));
        other.created(WatchClient.watch("other"));
    }

    /** Keeps a stream working for a whole interval. The next revision then starts a delay. */
    private void causeShortage() {
        var slow = fixture.open();
        fixture.put("slow", WatchFixture.UNCACHED_VALUE);
        slow.created(WatchClient.watch("slow").setPrevKv(true));
        fixture.put("slow", "w");
        var read = disk.take();
        clock.advance(DeliveryBatcher.INTERVAL);
        read.run();
        slow.next();
        slow.expectNothing();
    }

    private void startDelay() {
        causeShortage();
        allExpect(put());
    }

    @AfterEach
    void close() {
        fixture.close();
    }

    /** Returns when the hub has routed the event, and shows that a stream without a part in it is not delayed. */
    private String put() {
        var event = "PUT k@" + fixture.put("k", "v");
        other.expect(0, "PUT other@" + fixture.put("other", "v"));
        return event;
    }

    private void allExpect(String event) {
        streams.forEach(stream -> stream.expect(0, event));
    }

    private void endDelay() {
        clock.advance(DeliveryBatcher.MAX_DELAY);
        clock.runDue();
    }

    @Test
    void enoughCpuTime_nothingIsDelayed() {
        for (int i = 0; i < 20; i++) allExpect(put());
    }

    @Test
    void shortageHasEnded_nothingIsDelayed() {
        causeShortage();
        // The hub must have the last acknowledgement, or the following time would count as work.
        other.requestProgress();
        other.next();
        clock.advance(DeliveryBatcher.SHORTAGE_DURATION);
        for (int i = 0; i < 20; i++) allExpect(put());
    }

    @Test
    void frequentWritesToManyStreams_areSentAfterTheDelay() {
        startDelay();
        var events = List.of(put(), put());
        streams.forEach(WatchClient::expectNothing);
        endDelay();
        events.forEach(this::allExpect);
    }

    @Test
    void progressRequest_followsTheDelayedEvents() {
        startDelay();
        var event = put();
        streams.getFirst().requestProgress();
        streams.getFirst().expect(0, event);
        assertEquals(
                fixture.store.revision(), streams.getFirst().next().getHeader().getRevision());
    }

    @Test
    void writerWaitsForItsWatchers_isNotDelayedAgain() {
        startDelay();
        var event = put();
        endDelay();
        allExpect(event);
        for (int i = 0; i < 20; i++) allExpect(put());
    }
}
