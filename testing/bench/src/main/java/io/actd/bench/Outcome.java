package io.actd.bench;

import java.util.List;
import java.util.stream.Stream;

/**
 * What one fault has cost the clients of one server in one round.
 *
 * @param deadLeases how many leases without keep-alives have outlived their TTL
 * @param elections the increase of the term
 */
record Outcome(List<OfClient> clients, int deadLeases, long elections) {
    /** A failed call with the time of sending, or the end of a watch or a lock. Times are since the fault. */
    record Loss(double seconds, String reason) {}

    /** What one instance of a client has noticed. */
    record OfClient(
            ClientUnderTest.Kind kind, double pauseSeconds, List<Loss> calls, List<Loss> watches, List<Loss> locks) {}

    Stream<OfClient> of(ClientUnderTest.Kind kind) {
        return clients.stream().filter(client -> client.kind == kind);
    }
}
