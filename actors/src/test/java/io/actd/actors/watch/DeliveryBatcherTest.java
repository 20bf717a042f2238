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
    private final WatchFixture fixture = new WatchFixture(WatchFixture.SETTINGS, Runnable::run, clock);
    private final List<WatchClient> streams =
            Stream.generate(fixture::open).limit(DeliveryBatcher.MIN_STREAMS).toList();
    private final WatchClient other = fixture.open();

    @BeforeEach
    void startDelay() {
        streams.forEach(stream -> stream.created(WatchClient.watch("k")));
        other.created(WatchClient.watch("other"));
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
    void frequentWritesToManyStreams_areSentAfterTheDelay() {
        var events = List.of(put(), put());
        streams.forEach(WatchClient::expectNothing);
        endDelay();
        events.forEach(this::allExpect);
    }

    @Test
    void progressRequest_followsTheDelayedEvents() {
        var event = put();
        streams.getFirst().requestProgress();
        streams.getFirst().expect(0, event);
        assertEquals(
                fixture.store.revision(), streams.getFirst().next().getHeader().getRevision());
    }

    @Test
    void writerWaitsForItsWatchers_isNotDelayedAgain() {
        var event = put();
        endDelay();
        allExpect(event);
        for (int i = 0; i < 20; i++) allExpect(put());
    }
}
