package io.actd.actors.watch;

import static io.actd.actors.watch.WatchClient.watch;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.protocol.api.WatchCreateRequest;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The watches of one client do not delay those of another. No read of the store completes until a test lets it. */
class WatchFairnessTest {
    /** Too large to be read from the cache. */
    private static final String LARGE = "v".repeat(200_000);

    private final ManualExecutor disk = new ManualExecutor();
    private WatchFixture fixture;

    private void start(long heapBytes) {
        fixture = new WatchFixture(WatchFixture.settings(heapBytes, 2 << 20, Integer.MAX_VALUE), disk);
    }

    @AfterEach
    void close() {
        fixture.close();
    }

    private WatchClient open(String client, WatchCreateRequest.Builder watch) {
        var stream = fixture.open(client);
        stream.created(watch);
        return stream;
    }

    @Test
    void streamsThatCatchUpFillTheBudget_otherClientStaysSynced() {
        start(20 << 20);
        fixture.puts(10);
        for (int i = 0; i < 150; i++) open("aggressor", watch("k", "l").setStartRevision(1));
        var victim = open("victim", watch("v"));
        victim.expect(0, "PUT v@" + fixture.put("v", "v".repeat(10_000)));
    }

    @Test
    void manyWatchesFillTheHub_otherClientStaysSynced() {
        start(20 << 20);
        var aggressor = fixture.open("aggressor");
        for (int i = 0; i < 200; i++) aggressor.created(watch("k", "l"));
        var victim = open("victim", watch("v"));
        fixture.holdBack();
        fixture.puts(500);
        long revision = fixture.put("v", "");
        fixture.publish();
        victim.expect(0, "PUT v@" + revision);
    }

    @Test
    void previousValueIsNotCached_isReadOnThePoolAndNothingOvertakesIt() {
        start(1 << 30);
        fixture.put("k", LARGE);
        var stream = open("client", watch("k").setPrevKv(true));
        fixture.put("k", "second");
        var read = disk.take();
        fixture.put("k", "third");
        stream.requestProgress();
        read.run();
        assertEquals(
                LARGE,
                stream.expect(0, "PUT k@3").getEvents(0).getPrevKv().getValue().toStringUtf8());
        stream.expect(0, "PUT k@4");
        assertEquals(4, stream.expect(WatchSpec.NO_ID).getHeader().getRevision());
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 200})
    void manyStreamsAreBusy_onlyThatClientWaitsAndLosesNothing(int events) {
        var waiting = openBehindBusyStreams();
        var victim = open("victim", watch("v"));
        for (int i = 0; i < events; i++) victim.expect(0, "PUT v@" + fixture.put("v", ""));
        waiting.expectNothing();
        disk.release();
        assertEquals(events, waiting.eventsUpTo(fixture.store.revision()).size());
    }

    @Test
    void progressIsRequestedWhileEventsWait_followsThem() { // spec W-22
        var waiting = openBehindBusyStreams();
        long revision = fixture.put("v", "");
        waiting.requestProgress();
        waiting.expect(0, "PUT v@" + revision);
        waiting.expect(WatchSpec.NO_ID);
    }

    private WatchClient openBehindBusyStreams() {
        start(4L << 30);
        fixture.put("k", LARGE);
        for (int i = 0; i < ClientStreams.MAX_BUSY; i++) {
            open("aggressor", watch("k").setPrevKv(true));
        }
        fixture.put("k", "");
        return open("aggressor", watch("v"));
    }
}
