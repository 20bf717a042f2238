package io.actd.actors.member;

import io.actd.protocol.ServerVersion;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The version that each peer reported last. Thread-safe. */
final class PeerVersions {
    private final ConcurrentHashMap<Long, ServerVersion> byPeer = new ConcurrentHashMap<>();

    void record(long peer, @Nullable ServerVersion version) {
        if (version != null) byPeer.put(peer, version);
    }

    /** Forgets the version of a peer that is stopping, because it may return with another one. */
    void forget(long peer) {
        byPeer.remove(peer);
    }

    /** The version of this peer; null while it has not reported any. */
    @Nullable
    ServerVersion of(long peer) {
        return byPeer.get(peer);
    }
}
