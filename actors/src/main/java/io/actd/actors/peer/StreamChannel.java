package io.actd.actors.peer;

import io.actd.protocol.peer.PeerProto.ChannelType;
import org.jspecify.annotations.Nullable;

/** Carries all messages except snapshots. While it is down, it uses a connection of the {@link PipelineChannel}. */
final class StreamChannel extends PeerChannel {
    private final PipelineChannel fallback;
    /** False until the first failure, so that messages do not change connections when both channels are just connecting. */
    private boolean failed;

    StreamChannel(int maxMessages, PipelineChannel fallback, PeerContext context) {
        super(ChannelType.STREAM, maxMessages, context);
        this.fallback = fallback;
    }

    /** Records that a connection was lost or could not be opened. */
    void failed() {
        failed = true;
    }

    @Override
    @Nullable
    PeerConnection route() {
        var own = super.route();
        return own == null && failed ? fallback.route() : own;
    }
}
