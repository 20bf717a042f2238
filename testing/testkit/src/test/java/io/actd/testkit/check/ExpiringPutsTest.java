package io.actd.testkit.check;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.mvcc.Event;
import io.actd.testkit.check.History.Rule;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The checkers find a server that gets a sequential put with a TTL wrong. */
class ExpiringPutsTest {
    private static final String NAME = "ttl/sequential/0000000000000000002";

    /** Checks a server that writes this key with this lease, and has revoked lease 7 when a client reads again. */
    private static List<Rule> violations(String key, long lease, Duration readAfter) {
        var put = ExpiringPuts.put(0, 1);
        var server = new MvccModel();
        var written = server.apply(put.toBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setLease(lease)
                .build());
        var log = new ArrayList<Event>(written.events());
        log.addAll(
                server.apply(LeaseRevokeRequest.newBuilder().setID(7).build()).events());
        var get = RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("other"))
                .build();
        var operations = List.of(
                Operation.success(0, put, 0, 1, written.response()),
                Operation.success(
                        0,
                        get,
                        readAfter.toNanos(),
                        readAfter.toNanos() + 1,
                        server.apply(get).response()));
        var history = ExpiringPuts.resolve(new History(operations, log, List.of()));
        return Stream.of(
                        RevisionOrderChecker.check(history),
                        LeaseChecker.check(history, ExpiringPuts.leases(operations, log), 1))
                .flatMap(List::stream)
                .map(History.Violation::rule)
                .toList();
    }

    @Test
    void wrongNameMissingLeaseOrEarlyExpiry_isReported() {
        var late = Duration.ofSeconds(3);
        assertEquals(List.of(), violations(NAME, 7, late));
        assertEquals(List.of(Rule.CORRECT_EVENTS), violations("ttl/sequential/0000000000000000001", 7, late));
        assertEquals(List.of(Rule.CORRECT_EVENTS), violations(NAME, 0, late));
        assertEquals(List.of(Rule.LEASE_NOT_EARLY), violations(NAME, 7, Duration.ofSeconds(1)));
    }
}
