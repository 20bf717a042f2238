package io.actd.actors.watch;

import static io.actd.actors.watch.WatchClient.watch;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.protocol.EtcdError;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Spec W-1 to W-10. */
class WatchCreationTest {
    private final WatchFixture fixture = new WatchFixture();
    private final WatchClient client = fixture.open();

    @AfterEach
    void close() {
        fixture.close();
    }

    @Test
    void created_carriesTheRevisionOfRegistration() { // spec W-6
        fixture.puts(4);
        var response = client.created(watch("k"));
        assertEquals(WatchFixture.header(5), response.getHeader());
        assertEquals(0, response.getEventsCount());
        assertEquals("", response.getCancelReason());
    }

    @Test
    void manyRequests_getResponsesInOrder() { // spec W-2
        for (int i = 0; i < 300; i++) client.create(i % 3 == 0 ? watch("k").setStartRevision(-1) : watch("k" + i));
        long id = 0;
        for (int i = 0; i < 300; i++) {
            var response = client.next();
            assertTrue(response.getCreated());
            assertEquals(i % 3 == 0 ? -1 : id++, response.getWatchId());
        }
        fixture.await(() -> client.accepted.get() == 300);
    }

    @Test
    void emptyKey_isTheLowestKey() { // spec W-3
        client.created(WatchCreateRequest.newBuilder());
        client.created(WatchCreateRequest.newBuilder().setRangeEnd(WatchFixture.bytes("\0")));
        fixture.put("a", "1");
        client.expect(1, "PUT a@2");
        fixture.put("\0", "1");
        var first = client.next();
        var second = client.next();
        assertEquals(1, first.getWatchId() + second.getWatchId());
    }

    @Test
    void idZero_isAssignedUpwardAndNeverAgain() { // spec W-4, track record W9
        assertEquals(0, client.created(watch("a")).getWatchId());
        assertEquals(2, client.created(watch("a").setWatchId(2)).getWatchId());
        assertEquals(1, client.created(watch("a")).getWatchId());
        assertEquals(3, client.created(watch("a")).getWatchId());
        client.cancel(0);
        assertTrue(client.next().getCanceled());
        assertEquals(4, client.created(watch("a")).getWatchId());
    }

    @Test
    void explicitId_mayBeUsedAgainAfterItsCancel() { // spec W-4, W-8
        client.created(watch("a").setWatchId(7));
        expectRejected(watch("b").setWatchId(7), EtcdError.WATCH_DUPLICATE_ID);
        client.cancel(7);
        assertTrue(client.next().getCanceled());
        client.created(watch("b").setWatchId(7));
        fixture.put("a", "1");
        fixture.put("b", "1");
        client.expect(7, "PUT b@3");
    }

    @Test
    void negativeIds_onlyMinusOneIsRejected() { // spec leases.md
        expectRejected(watch("a").setWatchId(-1), EtcdError.WATCH_DUPLICATE_ID);
        assertEquals(-2, client.created(watch("a").setWatchId(-2)).getWatchId());
    }

    @Test
    void startAtZero_skipsAcknowledgedWrites() { // spec W-5
        for (int i = 0; i < 200; i++) {
            long written = fixture.put("k", "v");
            assertEquals(written, client.created(watch("k")).getHeader().getRevision());
            client.cancel(i);
            assertTrue(client.next().getCanceled());
        }
    }

    @Test
    void startInTheFuture_waitsForItsRevision() { // spec W-5
        client.created(watch("k").setStartRevision(4));
        fixture.put("k", "2");
        fixture.put("k", "3");
        fixture.put("k", "4");
        client.expect(0, "PUT k@4");
    }

    @Test
    void startInThePast_getsHistoryThenLiveEvents() { // spec W-5
        fixture.put("k", "2");
        fixture.put("k", "3");
        client.created(watch("k").setStartRevision(3));
        fixture.put("k", "4");
        assertEquals(2, client.eventsUpTo(4).size());
    }

    @Test
    void negativeStart_isRejectedFirst() { // spec W-5, W-8, track record W8
        expectRejected(watch("b", "a").setStartRevision(-1).setWatchId(-1), EtcdError.COMPACTED);
        fixture.put("k", "2");
        client.created(watch("k"));
    }

    @Test
    void emptyRange_isRejectedBeforeDuplicateId() { // spec W-8
        client.created(watch("k").setWatchId(5));
        expectRejected(watch("b", "a").setWatchId(5), EtcdError.WATCH_RANGE_EMPTY);
        expectRejected(watch("a", "a"), EtcdError.WATCH_RANGE_EMPTY);
        client.created(watch("b", "\0"));
    }

    private void expectRejected(WatchCreateRequest.Builder create, EtcdError error) {
        client.create(create);
        assertEquals(
                WatchResponse.newBuilder()
                        .setHeader(WatchFixture.header(fixture.store.revision()))
                        .setWatchId(-1)
                        .setCreated(true)
                        .setCanceled(true)
                        .setCancelReason(error.text())
                        .build(),
                client.next());
    }

    @Test
    void startBelowTheCompactedRevision_isCreatedThenCancelled() { // spec W-9, W-25
        fixture.puts(5);
        fixture.compact(4);
        client.created(watch("k", "l").setStartRevision(3));
        assertEquals(
                WatchResponse.newBuilder()
                        .setHeader(WatchFixture.header(0))
                        .setCanceled(true)
                        .setCompactRevision(4)
                        .build(),
                client.next());
    }

    @Test
    void emptyRequest_isIgnored() { // spec W-10
        client.request(WatchRequest.newBuilder());
        client.expectNothing();
        assertEquals(2, client.accepted.get());
    }

    @Test
    void undefinedFilters_areIgnored() { // spec W-10
        client.created(watch("k").addFiltersValue(17));
        fixture.put("k", "1");
        client.expect(0, "PUT k@2");
    }

    @Test
    void cancelRightAfterCreate_respondsInOrder() { // spec W-35
        client.create(watch("k"));
        client.cancel(0);
        assertTrue(client.next().getCreated());
        var canceled = client.next();
        assertTrue(canceled.getCanceled());
        assertFalse(canceled.getCreated());
    }
}
