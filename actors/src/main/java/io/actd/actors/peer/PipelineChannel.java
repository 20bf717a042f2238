package io.actd.actors.peer;

import io.actd.protocol.peer.PeerProto.ChannelType;

/** Carries snapshots, on connections of its own, so that they do not delay heartbeats. */
final class PipelineChannel extends PeerChannel {
    private static final int MAX_MESSAGES = 64;

    PipelineChannel(PeerContext context) {
        super(ChannelType.PIPELINE, MAX_MESSAGES, context);
    }
}
