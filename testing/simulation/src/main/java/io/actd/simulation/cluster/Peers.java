package io.actd.simulation.cluster;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The other hosts as one host sees them, for the requests of the start protocol (ADR 8). */
record Peers(Host self, List<Host> hosts, SimulatedNetwork network) {
    List<Host> all() {
        return hosts.stream().filter(host -> host != self).toList();
    }

    /** Returns whether the peer's process runs, and messages get through in both directions. */
    boolean isReachable(Host peer) {
        var process = peer.process();
        return process != null && !process.isPaused() && isConnected(peer);
    }

    private boolean isConnected(Host peer) {
        return network.isConnected(self.address(), peer.address())
                && network.isConnected(peer.address(), self.address());
    }

    /** Returns the addresses that the flags of this host lead to. */
    List<String> discover() {
        var fixed = self.addresses().discovery();
        return fixed != null
                ? fixed
                : all().stream().map(host -> host.addresses().listen()).toList();
    }

    /** Returns the process that accepts a connection at this URL, even a paused one; null if there is none. */
    @Nullable
    MemberInstance connect(String url) {
        return hosts.stream()
                .filter(host -> host.isRunning() && host.addresses().listen().equals(url) && isConnected(host))
                .map(Host::instance)
                .filter(instance -> instance != null && instance.isListening())
                .findAny()
                .orElse(null);
    }
}
