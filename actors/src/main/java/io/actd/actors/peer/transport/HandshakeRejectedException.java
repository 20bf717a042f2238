package io.actd.actors.peer.transport;

import io.actd.protocol.peer.PeerProto.HandshakeResponse;
import io.netty.handler.codec.DecoderException;
import java.util.stream.Stream;

/**
 * One side of a connection has rejected the handshake. The protocol has only a text for that, which this class
 * translates.
 */
final class HandshakeRejectedException extends DecoderException {
    /** The reasons that members tell apart. Each text begins the error, and is part of the protocol. */
    enum Reason {
        WRONG_SECRET("peer secret is wrong or missing: all members need the same --peer-secret-file"),
        /** The member belongs to another cluster or incarnation. The text is etcd's. */
        CLUSTER_MISMATCH("cluster ID mismatch"),
        /** It avoids etcd's text, which in a log means that the logging member was removed. */
        SENDER_REMOVED("the dialing member was removed"),
        OTHER("");

        final String text;

        Reason(String text) {
            this.text = text;
        }
    }

    final Reason reason;

    HandshakeRejectedException(Reason reason) {
        super(reason.text);
        this.reason = reason;
    }

    HandshakeRejectedException(HandshakeResponse response) {
        super(response.getError());
        this.reason = Stream.of(Reason.values())
                .filter(each -> response.getError().startsWith(each.text))
                .findFirst()
                .orElseThrow();
    }
}
