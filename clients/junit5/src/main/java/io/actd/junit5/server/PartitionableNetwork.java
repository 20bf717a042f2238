package io.actd.junit5.server;

import io.actd.actors.peer.PeerAddress;
import io.actd.actors.peer.PeerListener;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.peer.PeerNetwork;
import io.actd.actors.peer.PeerTransport;
import io.actd.actors.peer.Reachability;
import java.util.Collection;

/**
 * Silences a member inside the test's JVM, by dropping every message from and to its peers. This imitates a kill, a
 * pause and a partition, because neither a signal nor a proxy can tell the members of one process apart.
 */
final class PartitionableNetwork {
    private volatile boolean partitioned;

    void setPartitioned(boolean partitioned) {
        this.partitioned = partitioned;
    }

    PeerNetwork wrap(PeerNetwork network) {
        return (guardian, self, listener) -> outward(network.open(guardian, self, inward(listener)));
    }

    private PeerListener inward(PeerListener listener) {
        return new PeerListener() {
            @Override
            public void onMessage(PeerMessage message) {
                if (!partitioned) listener.onMessage(message);
            }

            @Override
            public void onUnreachable(long peer) {
                listener.onUnreachable(peer);
            }

            @Override
            public void onDown(long peer) {
                if (!partitioned) listener.onDown(peer);
            }

            @Override
            public void onUnsent(PeerMessage message) {
                listener.onUnsent(message);
            }

            @Override
            public void onReachability(Reachability reachability) {
                listener.onReachability(reachability);
            }

            @Override
            public boolean wasRemoved(long peer) {
                return listener.wasRemoved(peer);
            }
        };
    }

    private PeerTransport outward(PeerTransport transport) {
        return new PeerTransport() {
            @Override
            public void send(PeerMessage message) {
                if (!partitioned) transport.send(message);
            }

            @Override
            public void members(Collection<PeerAddress> members) {
                transport.members(members);
            }

            @Override
            public void leader(long memberId) {
                transport.leader(memberId);
            }

            @Override
            public void introduce(PeerAddress stranger) {
                transport.introduce(stranger);
            }
        };
    }
}
