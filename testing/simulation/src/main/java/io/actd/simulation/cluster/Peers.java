package io.actd.simulation.cluster;

import java.util.List;

/** The other hosts as one host sees them, for the queries about the cluster that precede and surround Raft (ADR 8). */
record Peers(Host self, List<Host> hosts, SimulatedNetwork network) {
    List<Host> all() {
        return hosts.stream().filter(host -> host != self).toList();
    }

    /** Returns whether the peer's process runs, and messages get through in both directions. */
    boolean isReachable(Host peer) {
        var process = peer.process();
        return process != null
                && !process.isPaused()
                && network.isConnected(self.address(), peer.address())
                && network.isConnected(peer.address(), self.address());
    }
}
