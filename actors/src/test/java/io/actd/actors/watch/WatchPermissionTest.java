package io.actd.actors.watch;

import static io.actd.actors.watch.WatchClient.watch;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.protocol.api.WatchResponse;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A watch that has lost its permission gets no further event, even before the hub has heard of the change. */
class WatchPermissionTest {
    private final ManualExecutor disk = new ManualExecutor();
    private final WatchFixture fixture = new WatchFixture(WatchFixture.SETTINGS, disk);
    private final WatchClient client = fixture.open();

    @AfterEach
    void close() {
        fixture.close();
    }

    @Test
    void liveWatch_isCanceledAndTheOtherGoesOn() {
        client.created(watch("k"));
        client.created(watch("other"));

        client.revoke("k");
        fixture.put("k", "secret");
        fixture.put("other", "v");

        assertEquals(1, expectDenied().getHeader().getRevision());
        client.expect(1, "PUT other@3");
    }

    @Test
    void watchThatCatchesUp_doesNotGetThePageThatIsBeingRead() {
        fixture.puts(5);
        client.created(watch("k", "l").setStartRevision(1));
        var reading = disk.take();

        client.revoke("k");
        reading.run();

        expectDenied();
        client.expectNothing();
    }

    @Test
    void stalledReader_getsNothingThatWasWrittenLater() throws InterruptedException {
        client.created(watch("k"));
        client.stopReading();
        fixture.put("k", "permitted");
        client.awaitUnread();

        client.revoke("k");
        fixture.put("k", "secret");
        fixture.awaitCounts(0, 0, 1);
        client.startReading();

        client.expect(0, "PUT k@2");
        expectDenied();
        client.expectNothing();
    }

    @Test
    void usersUnchanged_eventsCauseNoCheck() {
        client.created(watch("k"));
        fixture.put("k", "v");
        client.expect(0, "PUT k@2");
        assertEquals(0, client.permissionChecks.get());
    }

    private WatchResponse expectDenied() {
        var response = client.next();
        assertTrue(response.getCanceled() && response.getWatchId() == 0, response::toString);
        assertTrue(response.getCancelReason().endsWith("permission denied"), response::toString);
        return response;
    }
}
