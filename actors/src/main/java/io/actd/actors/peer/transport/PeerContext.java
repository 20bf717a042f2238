package io.actd.actors.peer.transport;

import io.actd.actors.peer.PeerIdentity;
import io.actd.actors.peer.PeerListener;
import io.actd.actors.peer.PeerMetrics;
import io.actd.actors.peer.RateLimitedLogger;
import io.actd.persistence.environment.Environment;
import java.util.concurrent.Semaphore;

/**
 * What the peers and connections of one member share.
 *
 * @param inboundBytes the budget for incomplete frames; see {@link FrameDecoder}
 */
record PeerContext(
        PeerIdentity self,
        PeerListener listener,
        PeerMetrics metrics,
        Environment environment,
        RateLimitedLogger log,
        Semaphore inboundBytes,
        OutdatedPeers outdated) {
    long nanoTime() {
        return environment.clock().nanoTime();
    }
}
