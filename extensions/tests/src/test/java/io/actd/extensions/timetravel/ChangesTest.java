package io.actd.extensions.timetravel;

import static io.actd.statemachine.StateMachineFixture.command;
import static io.actd.statemachine.StateMachineFixture.errorOf;
import static io.actd.statemachine.StateMachineFixture.ok;
import static io.actd.statemachine.TestRequests.bytes;
import static io.actd.statemachine.TestRequests.delete;
import static io.actd.statemachine.TestRequests.op;
import static io.actd.statemachine.TestRequests.put;
import static io.actd.statemachine.TestRequests.txn;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.persistence.mvcc.HistoryResult;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.extension.ChangesRequest;
import io.actd.protocol.extension.ChangesResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.statemachine.StateMachineFixture;
import io.actd.statemachine.testkit.Operations;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The pages of the Changes RPC. */
class ChangesTest {
    @AutoClose
    private final StateMachineFixture machine = new StateMachineFixture(new TimeTravelExtension());

    private static ChangesRequest.Builder request() {
        return ChangesRequest.newBuilder().setKey(bytes("c")).setRangeEnd(bytes("h"));
    }

    private Outcome ask(ChangesRequest.Builder request) {
        return Operations.read(machine.state(), new Changes(request.build()));
    }

    private ChangesResponse page(ChangesRequest.Builder request) {
        return ok(ChangesResponse.class, ask(request));
    }

    private List<Event> all(ChangesRequest.Builder request) {
        var events = new ArrayList<Event>();
        do {
            var page = page(request);
            page.getChangesList().forEach(change -> events.add(change.getEvent()));
            request.setPageToken(page.getNextPageToken());
        } while (!request.getPageToken().isEmpty());
        return events;
    }

    @Test
    void randomHistory_equalsTheEventsOfAWatchInBothDirections() {
        var random = new SplittableRandom(1);
        for (int i = 0; i < 400; i++) {
            char key = (char) ('a' + random.nextInt(9));
            if (random.nextInt(4) == 0) machine.delete(delete("" + key, "" + (char) (key + 3)));
            else machine.txn(txn(op(put(key + "2", "v" + i)), op(put(key + "1", "w" + i))));
        }
        machine.compact(100);
        machine.removeCompacted();
        var store = machine.state().store();
        var expected = new ArrayList<Event>();
        for (var revision : HistoryResult.read(
                        store, 101, 300, key -> key.byteAt(0) >= 'c' && key.byteAt(0) < 'h', 999, 1 << 30)
                .revisions()) {
            for (var event : revision.events()) {
                var previous = store.getAt(event.getKv().getKey(), revision.revision() - 1);
                expected.add(
                        previous == null
                                ? event
                                : event.toBuilder().setPrevKv(previous).build());
            }
        }
        for (int limit : new int[] {1, 7, 0}) {
            assertEquals(expected, all(request().setToRevision(300).setLimit(limit)));
            assertEquals(
                    expected.reversed(),
                    all(request()
                            .setAfterRevision(100)
                            .setToRevision(300)
                            .setLimit(limit)
                            .setNewestFirst(true)));
        }

        var deletes = expected.stream()
                .filter(event -> event.getType() == Event.EventType.DELETE)
                .filter(event -> !event.getKv().getKey().toStringUtf8().matches("d.|f1"))
                .toList();
        var filtered = request().setToRevision(300).setLimit(7).setDeletesOnly(true);
        for (var prefix : List.of("f1", "d1", "d", "g1x")) filtered.addExcludePrefixes(bytes(prefix));
        assertEquals(deletes, all(filtered.clone()));
        assertEquals(deletes.reversed(), all(filtered.setNewestFirst(true)));
    }

    @Test
    void filters_applyBeforeTheLimitAndTheSummaries() {
        machine.txn(txn(op(put("d/1", "v")), op(put("d/2", "v")), op(put("e/busy", "v"))));
        machine.txn(txn(op(delete("d/", "f")), op(put("g", "v"))));
        for (int i = 0; i < 10; i++) machine.put("e/busy", "v");
        var quiet = request().setNewestFirst(true).addExcludePrefixes(bytes("e/"));

        var page = page(quiet.clone().setLimit(1));
        assertEquals(bytes("g"), page.getChanges(0).getEvent().getKv().getKey());
        assertEquals(List.of("d/1 * [1, 0, 2]", "d/1 d/* [2, 0, 0]"), summaries(quiet.clone()));
        assertEquals(List.of("d/1 d/* [0, 0, 2]"), summaries(quiet.setDeletesOnly(true)));
    }

    @Test
    void largeValues_endThePageEarly() {
        for (var key : List.of("c", "d", "e")) machine.put(key, "x".repeat(1_100_000));
        assertEquals(1, page(request()).getChangesCount());
        assertEquals(3, all(request()).size());
    }

    @Test
    void keysOnly_hasTimesButNoValues() {
        machine.put("c", "untimed");
        machine.apply(command().setPut(put("c", "timed")).setUnixMillis(77));
        var page = page(request().setKeysOnly(true));
        assertEquals(0, page.getChanges(0).getUnixMillis());
        assertEquals(77, page.getChanges(1).getUnixMillis());
        var event = page.getChanges(1).getEvent();
        assertEquals(
                bytes(""), event.getKv().getValue().concat(event.getPrevKv().getValue()));
    }

    @Test
    void compactionBetweenPages_isAnErrorAndNotAGap() {
        for (int i = 0; i < 5; i++) machine.put("c", "v");
        var token = page(request().setLimit(1)).getNextPageToken();
        machine.compact(4);
        assertEquals(EtcdError.COMPACTED, errorOf(ask(request().setPageToken(token))));
        assertEquals(EtcdError.COMPACTED, errorOf(ask(request().setAfterRevision(3))));
        assertEquals(4, page(request()).getCompactRevision());
    }

    @Test
    void badRequests_areRejected() {
        assertEquals(EtcdError.FUTURE_REVISION, errorOf(ask(request().setToRevision(9))));
        assertEquals(EtcdError.KEY_NOT_PROVIDED, errorOf(ask(request().clearKey())));
        assertEquals(EtcdError.INVALID_REQUEST, errorOf(ask(request().setPageToken(bytes("x")))));
        for (var prefixes :
                List.of(List.of(bytes("")), List.of(bytes("x".repeat(1025))), Collections.nCopies(65, bytes("x")))) {
            assertEquals(EtcdError.INVALID_REQUEST, errorOf(ask(request().addAllExcludePrefixes(prefixes))));
        }
        assertEquals(
                EtcdError.INVALID_REQUEST,
                errorOf(ask(request().setAfterRevision(2).setToRevision(1))));
    }

    private List<String> summaries(ChangesRequest.Builder request) {
        var lines = new ArrayList<String>();
        do {
            var page = page(request.setByRevision(true));
            for (var change : page.getChangesList()) {
                var summary = change.getSummary();
                lines.add(change.getEvent().getKv().getKey().toStringUtf8() + " "
                        + summary.getPrefix().toStringUtf8() + "* "
                        + List.of(summary.getCreated(), summary.getUpdated(), summary.getDeleted()));
            }
            request.setPageToken(page.getNextPageToken());
        } while (!request.getPageToken().isEmpty());
        return lines;
    }

    @Test
    void byRevision_countsTheChangesWithinTheRangeOnAnyPage() {
        machine.txn(txn(op(put("d/2", "v")), op(put("d/1", "v")), op(put("outside", "v"))));
        machine.put("g", "v");
        machine.txn(txn(op(put("c", "v")), op(put("g", "w"))));
        machine.delete(delete("d/", "d0"));
        machine.put("d/1", "again");
        var expected = List.of(
                "d/2 d/* [2, 0, 0]", "g g* [1, 0, 0]", "c * [1, 1, 0]", "d/1 d/* [0, 0, 2]", "d/1 d/1* [1, 0, 0]");
        for (int limit : new int[] {1, 2, 0}) {
            assertEquals(expected, summaries(request().setLimit(limit)));
            assertEquals(
                    expected.reversed(), summaries(request().setLimit(limit).setNewestFirst(true)));
        }
        machine.compact(3);
        machine.removeCompacted();
        assertEquals(expected.subList(2, 5), summaries(request()));
    }
}
