package io.actd.actors.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.actd.protocol.peer.PeerProto;
import io.actd.protocol.peer.PeerProto.Envelope;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.ManualTime;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PeerQueriesTest implements PeerTransport {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final Envelope REQUEST = Envelope.newBuilder()
            .setHashRequest(PeerProto.HashRequest.newBuilder().setRevision(9).setCompactedRevision(5))
            .build();

    private final ActorTestKit kit = ActorTestKit.create(ManualTime.config());
    private final ManualTime time = ManualTime.get(kit.system());
    private final PeerQueries queries = new PeerQueries(1, this, kit.system());
    private final List<PeerMessage> sent = new ArrayList<>();

    @AfterEach
    void stop() {
        kit.shutdownTestKit();
    }

    @Test
    void responseOfAnotherPeerOrRevision_isIgnored() {
        var query = queries.ask(2, REQUEST, TIMEOUT);
        List.of(hash(3, 9, 5), hash(2, 8, 5), hash(2, 9, 4)).forEach(queries::onResponse);
        assertFalse(query.isDone());
        queries.onResponse(hash(2, 9, 5));
        assertEquals(Optional.of(hash(2, 9, 5).envelope()), query.resultNow());
    }

    @Test
    void peerDoesNotRespond_resultIsEmpty() {
        var query = queries.ask(2, REQUEST, TIMEOUT);
        time.timePasses(TIMEOUT);
        assertEquals(Optional.empty(), query.resultNow());
        assertEquals(1, sent.size());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void repeatedRequest_isSentUntilTheQueryEnds(boolean cancelled) {
        var query = queries.askRepeatedly(2, REQUEST, TIMEOUT, INTERVAL);
        time.timePasses(INTERVAL);
        if (cancelled) query.cancel(false);
        else queries.onResponse(hash(2, 9, 5));
        time.timePasses(TIMEOUT);
        assertEquals(Collections.nCopies(2, new PeerMessage.Protobuf(1, 2, REQUEST)), sent);
    }

    private static PeerMessage.Protobuf hash(long from, long revision, long compactedRevision) {
        var response = Envelope.newBuilder();
        response.getHashResponseBuilder().setRevision(revision).setCompactedRevision(compactedRevision);
        return new PeerMessage.Protobuf(from, 1, response);
    }

    @Override
    public void send(PeerMessage message) {
        sent.add(message);
    }

    @Override
    public void members(Collection<PeerAddress> members) {}

    @Override
    public void introduce(PeerAddress member) {}
}
