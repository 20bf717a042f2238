package io.actd.actors.peer.transport;

import com.google.common.collect.EvictingQueue;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.peer.PeerProto.Alive;
import io.actd.protocol.peer.PeerProto.Hello;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;

/**
 * Cuts off the processes that announce a release before {@link ServerVersion#OLDEST_PEER}. Such a peer would take part
 * in Raft, but some of its other messages would be dropped, so the leases of its clients would expire. Without a
 * leader, it sends those clients to other members.
 *
 * <p>The handshake does not tell the release, so a process is cut off at its first {@link Alive}. Thread-safe.
 */
final class OutdatedPeers {
    /** A process that is forgotten is cut off again at its next announcement. */
    private static final int MAX_PROCESSES = 64;

    private final Queue<Long> processIds = EvictingQueue.create(MAX_PROCESSES);
    private final Set<PeerConnection> open = new HashSet<>();

    /** @throws IllegalArgumentException if the version is malformed */
    static boolean isOutdated(Alive alive) {
        return !alive.getVersion().isEmpty()
                && ServerVersion.parse(alive.getVersion()).isOutdated();
    }

    /** Returns why a process is cut off, for the logs on both sides. */
    static String describe(Hello process) {
        return "member " + Long.toHexString(process.getMemberId()) + " runs a release before actd "
                + ServerVersion.OLDEST_PEER.release() + ", and cannot take part in this cluster; restart it with actd "
                + ServerVersion.ACTD;
    }

    /** Closes the connection if its process is or turns out to be outdated. */
    synchronized void watch(PeerConnection connection) {
        open.add(connection);
        connection.onClosed(() -> forget(connection));
        if (contains(connection.remote)) connection.close(describe(connection.remote));
    }

    private synchronized void forget(PeerConnection connection) {
        open.remove(connection);
    }

    /** Closes all connections of a process. */
    synchronized void add(Hello process) {
        if (!contains(process)) processIds.add(process.getProcessId());
        for (var connection : List.copyOf(open)) {
            if (contains(connection.remote)) connection.close(describe(connection.remote));
        }
    }

    synchronized boolean contains(Hello process) {
        return processIds.contains(process.getProcessId());
    }
}
