package io.actd.actors.watch;

import static io.actd.actors.watch.WatchClient.watch;
import static io.actd.actors.watch.WatchFixture.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.api.WatchCreateRequest.FilterType;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Spec W-11 to W-19. */
class WatchEventsTest {
    private final WatchFixture fixture = new WatchFixture();
    private final WatchClient client = fixture.open();

    @AfterEach
    void close() {
        fixture.close();
    }

    @Test
    void putAndDelete_carryKeyValueAndTombstone() { // spec W-11
        client.created(watch("k"));
        fixture.write(txn -> txn.put(bytes("k"), bytes("v"), 0));
        fixture.delete("k");
        var put = client.expect(0, "PUT k@2").getEvents(0).getKv();
        assertEquals(
                KeyValue.newBuilder()
                        .setKey(bytes("k"))
                        .setValue(bytes("v"))
                        .setCreateRevision(2)
                        .setModRevision(2)
                        .setVersion(1)
                        .build(),
                put);
        var deleted = client.expect(0, "DELETE k@3").getEvents(0).getKv();
        assertEquals(KeyValue.newBuilder().setKey(bytes("k")).setModRevision(3).build(), deleted);
    }

    @Test
    void watchesOfOneRange_shareTheEncodingOfTheirEvents() {
        var other = fixture.open();
        client.created(watch("k"));
        other.created(watch("k"));
        fixture.put("k", "v");
        client.expect(0, "PUT k@2");
        other.expect(0, "PUT k@2");

        SharedEvents.Encoder format = events -> new byte[1];
        SharedEvents.Encoder otherFormat = events -> new byte[2];
        assertSame(client.lastEvents.encode(format), other.lastEvents.encode(format));
        assertEquals(2, other.lastEvents.encode(otherFormat).length);
    }

    @Test
    void prevKv_isSetExceptForCreations() { // spec W-12
        client.created(watch("k").setPrevKv(true));
        fixture.put("k", "a");
        fixture.put("k", "b");
        fixture.delete("k");
        fixture.put("k", "c");
        assertEquals(List.of("", "a", "b", ""), previousValues(client.eventsUpTo(5)));

        var late = fixture.open();
        late.created(watch("k").setPrevKv(true).setStartRevision(1));
        assertEquals(List.of("", "a", "b", ""), previousValues(late.eventsUpTo(5)));
    }

    @Test
    void eventsArriveWhilePreviousValuesAreRead_shareTheNextRead() {
        var disk = new ManualExecutor();
        try (var slow = new WatchFixture(WatchFixture.SETTINGS, disk)) {
            var reader = slow.open();
            var other = slow.open();
            var values = Stream.of("a", "b", "c", "d")
                    .map(WatchFixture.UNCACHED_VALUE::concat)
                    .toList();
            slow.put("k", values.get(0));
            reader.created(watch("k").setPrevKv(true));
            other.created(watch("other"));
            slow.put("k", values.get(1));
            var firstRead = disk.take();
            slow.put("k", values.get(2));
            slow.put("k", values.get(3));
            long last = slow.delete("k");
            other.eventsUpTo(slow.put("other", ""));

            firstRead.run();
            disk.runOne();
            assertEquals(values, previousValues(reader.eventsUpTo(last)));
        }
    }

    @Test
    void prevKvCompacted_isAbsent() { // spec W-12
        fixture.put("k", "a");
        fixture.put("k", "b");
        fixture.compact(3);
        fixture.removeCompacted();
        client.created(watch("k").setPrevKv(true).setStartRevision(3));
        assertEquals(List.of(""), previousValues(client.eventsUpTo(3)));
    }

    private static List<String> previousValues(List<Event> events) {
        return events.stream()
                .map(event -> event.getPrevKv().getValue().toStringUtf8())
                .toList();
    }

    @Test
    void filters_dropEventsWithoutEmptyResponses() { // spec W-13
        client.created(watch("k").addFilters(FilterType.NOPUT));
        client.created(watch("k").addFilters(FilterType.NODELETE));
        client.created(watch("k").addFilters(FilterType.NOPUT).addFilters(FilterType.NODELETE));
        fixture.put("k", "a");
        fixture.delete("k");
        client.expect(1, "PUT k@2");
        client.expect(0, "DELETE k@3");
        client.expectNothing();
    }

    @Test
    void oneRevision_isNeverSplitAcrossResponses() { // spec W-14, W-15, W-16
        client.created(watch("a", "z"));
        fixture.write(txn -> {
            txn.put(bytes("b"), bytes("1"), 0);
            txn.put(bytes("a"), bytes("1"), 0);
            txn.put(bytes("zz"), bytes("1"), 0);
        });
        fixture.write(txn -> txn.delete(KeyRange.of(bytes("a"), bytes("z"))));
        assertEquals(2, client.expect(0, "PUT b@2", "PUT a@2").getHeader().getRevision());
        assertEquals(3, client.expect(0, "DELETE a@3", "DELETE b@3").getHeader().getRevision());

        client.created(watch("a", "z").setStartRevision(2));
        var history = client.expect(1, "PUT b@2", "PUT a@2", "DELETE a@3", "DELETE b@3");
        assertEquals(3, history.getHeader().getRevision()); // the store revision
    }

    // spec W-15, W-16; apisix#12015: APISIX and Vitastor resume from the header
    @Test
    void longHistory_comesInPagesWhoseHeadersAreNotAheadOfTheirEvents() {
        fixture.puts(2500);
        long storeRevision = fixture.put("other", "v");
        client.created(watch("k", "l").setStartRevision(1));
        long last = 1;
        while (last < 2501) {
            var response = client.next();
            assertTrue(response.getEventsCount() <= 1000);
            for (var event : response.getEventsList()) {
                assertEquals(++last, event.getKv().getModRevision());
            }
            assertEquals(
                    last < 2501 ? last : storeRevision, response.getHeader().getRevision());
        }
    }

    @Test
    void watchesOfOneStream_eachGetTheirOwn() { // spec W-1, W-17, track record W7
        client.created(watch("a"));
        client.created(watch("a"));
        client.created(watch("a", "c"));
        client.created(watch("b", "\0"));
        fixture.put("b", "1");
        var ids = new ArrayList<Long>();
        for (int i = 0; i < 2; i++) ids.add(client.next().getWatchId());
        assertTrue(ids.containsAll(List.of(2L, 3L)));
        fixture.put("a", "1");
        ids.clear();
        for (int i = 0; i < 3; i++) ids.add(client.next().getWatchId());
        assertTrue(ids.containsAll(List.of(0L, 1L, 2L)));
        client.expectNothing();
    }

    @Test
    void largeResponse_isFragmentedOnlyOnRequest() { // spec W-18
        client.created(watch("k", "l").setFragment(true));
        client.created(watch("k", "l"));
        var value = ByteString.copyFrom(new byte[900 << 10]);
        fixture.write(txn -> {
            for (int i = 0; i < 5; i++) txn.put(bytes("k" + i), value, 0);
        });
        var fragments = new ArrayList<WatchResponse>();
        do {
            fragments.add(client.next());
        } while (fragments.getLast().getFragment());
        assertEquals(3, fragments.size());
        var keys = new ArrayList<String>();
        for (var fragment : fragments) {
            assertTrue(fragment.getSerializedSize() < 2 << 20);
            assertEquals(0, fragment.getWatchId());
            assertEquals(WatchFixture.header(2), fragment.getHeader());
            keys.addAll(WatchClient.texts(fragment));
        }
        assertEquals(List.of("PUT k0@2", "PUT k1@2", "PUT k2@2", "PUT k3@2", "PUT k4@2"), keys);

        var whole = client.next();
        assertEquals(1, whole.getWatchId());
        assertEquals(5, whole.getEventsCount());
        assertFalse(whole.getFragment());
    }

    @Test
    void oneLargeEvent_isNotSplit() { // spec W-18
        client.created(watch("k").setFragment(true));
        fixture.write(txn -> txn.put(bytes("k"), ByteString.copyFrom(new byte[3 << 20]), 0));
        assertFalse(client.expect(0, "PUT k@2").getFragment());
    }

    @Test
    void event_isReadableWhenItArrives() { // spec W-19, §21 no. 10
        client.created(watch("k"));
        fixture.put("k", "v");
        long revision = client.expect(0, "PUT k@2").getHeader().getRevision();
        assertTrue(fixture.store.revision() >= revision);
    }

    @Test
    void deleteAtTheCompactedRevision_stillArrives() { // track record W5, W6
        fixture.put("k", "v");
        fixture.delete("k");
        fixture.compact(3);
        fixture.removeCompacted();
        client.created(watch("k").setStartRevision(3));
        client.expect(0, "DELETE k@3");
    }

    @Test
    void resumeAtLastPlusOne_givesExactlyTheMissing() { // spec W-30, track record W13
        client.created(watch("k", "l"));
        fixture.puts(3);
        assertEquals(3, client.eventsUpTo(4).size());
        client.close();
        fixture.puts(3);
        var again = fixture.open();
        again.created(watch("k", "l").setStartRevision(5));
        fixture.puts(3);
        assertEquals(6, again.eventsUpTo(10).size());
        again.expectNothing();
    }
}
