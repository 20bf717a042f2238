package io.actd.actors.watch;

import static io.actd.actors.watch.WatchClient.watch;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.protocol.api.WatchResponse;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Spec W-20 to W-24. */
class WatchProgressTest {
    /** The longest period: with all of the jitter. */
    private static final Duration PERIOD = WatchFixture.PROGRESS.plus(WatchFixture.PROGRESS.dividedBy(10));

    private final ManualExecutor disk = new ManualExecutor();
    private final WatchFixture environment = new WatchFixture(WatchFixture.SETTINGS, disk);
    private final WatchClient client = environment.open();

    @AfterEach
    void close() {
        environment.close();
    }

    private static WatchResponse progress(long id, long revision) {
        return WatchResponse.newBuilder()
                .setHeader(WatchFixture.header(revision))
                .setWatchId(id)
                .build();
    }

    @Test
    void idleWatch_isToldEachPeriod_ifItAsked() { // spec W-21, W-22, faults W10
        client.created(watch("a").setProgressNotify(true));
        client.created(watch("a"));
        environment.puts(3);
        environment.time.timePasses(PERIOD);
        assertEquals(progress(0, 4), client.next());
        environment.puts(1);
        environment.time.timePasses(PERIOD);
        assertEquals(progress(0, 5), client.next());
        client.expectNothing();
    }

    @Test
    void noNote_beforeThePeriodIsOver() { // spec W-21
        client.created(watch("a").setProgressNotify(true));
        environment.time.timePasses(WatchFixture.PROGRESS.minusMillis(1));
        client.expectNothing();
    }

    @Test
    void watchWithEvents_isToldAPeriodLater() { // spec W-21
        client.created(watch("a").setProgressNotify(true));
        environment.put("a", "1");
        client.expect(0, "PUT a@2");
        environment.time.timePasses(PERIOD);
        client.expectNothing();
        environment.time.timePasses(PERIOD);
        assertEquals(progress(0, 2), client.next());
    }

    @Test
    void futureWatch_isNotToldBeforeItsRevision() { // spec W-22, faults W2
        client.created(watch("a").setStartRevision(3).setProgressNotify(true));
        environment.time.timePasses(PERIOD);
        client.expectNothing();
        client.askProgress();
        client.expectNothing();
        environment.puts(2);
        client.askProgress();
        assertEquals(progress(-1, 3), client.next());
        environment.time.timePasses(PERIOD);
        assertEquals(progress(0, 3), client.next());
    }

    @Test
    void watchInItsHistory_isNotTold_andHoldsTheStreamBack() { // spec W-22, W-23, faults W3
        environment.put("a", "1");
        client.created(watch("b").setProgressNotify(true));
        client.created(watch("a").setStartRevision(1).setProgressNotify(true));
        var reading = disk.take();
        environment.time.timePasses(PERIOD);
        assertEquals(progress(0, 2), client.next());
        client.askProgress();
        client.expectNothing();
        reading.run();
        client.expect(1, "PUT a@2");
        client.askProgress();
        assertEquals(progress(-1, 2), client.next());
    }

    @Test
    void asked_comesAfterEveryEventItPromises() { // spec W-20, W-23, W-24, faults W3
        client.created(watch("k", "l"));
        for (int round = 0; round < 50; round++) {
            environment.puts(3);
            client.askProgress();
            long revision = environment.store.revision();
            assertEquals(3, client.eventsUpTo(revision).size());
            assertEquals(progress(-1, revision), client.next());
        }
    }

    @Test
    void asked_withoutWatches_isNotAnswered() { // spec W-23
        client.askProgress();
        client.expectNothing();
        client.created(watch("a"));
        client.cancel(0);
        client.next();
        client.askProgress();
        client.expectNothing();
        environment.await(() -> client.accepted.get() == 6);
    }

    @Test
    void unpublishedRevision_isNotPromised() { // spec W-20
        client.created(watch("k", "l"));
        environment.holdBack();
        environment.puts(2);
        client.askProgress();
        assertEquals(progress(-1, 1), client.next());
        environment.publish();
        assertEquals(2, client.eventsUpTo(3).size());
    }
}
