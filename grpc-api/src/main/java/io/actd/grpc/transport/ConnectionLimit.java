package io.actd.grpc.transport;

import io.actd.requests.scheduler.Client;
import io.netty.channel.Channel;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Limits the connections of a port, in total and for each IP address. When the port is full, the address with the most
 * connections loses its newest one, so that no client can keep the others out. Thread-safe.
 */
final class ConnectionLimit {
    private final int maxConnections;
    private final int maxPerAddress;

    // Guarded by this.
    private final Map<Client, SequencedSet<Channel>> byAddress = new HashMap<>();
    private final NavigableMap<Integer, SequencedSet<Client>> byCount = new TreeMap<>();
    private int open;

    /**
     * Creates the limits of one port.
     *
     * @param maxPerAddress 0 for no limit
     */
    ConnectionLimit(int maxConnections, int maxPerAddress) {
        this.maxPerAddress = maxPerAddress == 0 ? Integer.MAX_VALUE : maxPerAddress;
        this.maxConnections = maxConnections;
    }

    /**
     * Counts a connection until it closes. Returns the one to close, which may be the new one; null if there is room.
     */
    synchronized @Nullable Channel add(Client address, Channel channel) {
        var own = byAddress.get(address);
        if (own != null && own.size() >= maxPerAddress && address.id() instanceof InetAddress) return channel;
        update(address, channels -> channels.add(channel));
        channel.closeFuture().addListener(closed -> update(address, channels -> channels.remove(channel)));
        if (open <= maxConnections) return null;
        var largest = byCount.lastEntry().getValue().getLast();
        var newest = Objects.requireNonNull(byAddress.get(largest)).getLast();
        update(largest, channels -> channels.remove(newest));
        return newest;
    }

    private synchronized void update(Client address, Consumer<Set<Channel>> change) {
        var channels = byAddress.computeIfAbsent(address, absent -> new LinkedHashSet<>());
        int before = channels.size();
        change.accept(channels);
        open += channels.size() - before;
        var peers = byCount.get(before);
        if (peers != null && peers.remove(address) && peers.isEmpty()) byCount.remove(before);
        if (channels.isEmpty()) {
            byAddress.remove(address);
        } else {
            byCount.computeIfAbsent(channels.size(), absent -> new LinkedHashSet<>())
                    .add(address);
        }
    }
}
