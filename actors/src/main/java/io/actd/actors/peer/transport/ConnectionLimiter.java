package io.actd.actors.peer.transport;

import io.netty.channel.Channel;
import java.util.LinkedHashSet;
import java.util.SequencedSet;

/**
 * Limits a set of connections by closing the oldest, so that idle connections cannot lock a member out. Event loop
 * only.
 */
final class ConnectionLimiter {
    private final int max;
    private final SequencedSet<Channel> channels = new LinkedHashSet<>();

    ConnectionLimiter(int max) {
        this.max = max;
    }

    /** Counts the connection until it is closed or removed. Returns false if another one had to be closed. */
    boolean add(Channel channel) {
        channels.add(channel);
        channel.closeFuture().addListener(closed -> remove(channel));
        if (channels.size() <= max) return true;
        channels.removeFirst().close();
        return false;
    }

    /** Returns whether the connection was counted. */
    boolean remove(Channel channel) {
        return channels.remove(channel);
    }
}
