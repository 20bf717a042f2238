package io.actd.actors.membership;

import io.actd.protocol.ServerVersion;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The version that each peer reported last. Thread-safe. */
public final class PeerVersions {
    private final ConcurrentHashMap<Long, ServerVersion> byPeer = new ConcurrentHashMap<>();

    /** Records the version that a peer has announced, unless it is null. */
    public void record(long peer, @Nullable ServerVersion version) {
        if (version != null) byPeer.put(peer, version);
    }

    /** Forgets the version of a peer that is stopping, because it may return with another one. */
    public void forget(long peer) {
        byPeer.remove(peer);
    }

    /** The version of this peer; null while it has not reported any. */
    @Nullable
    ServerVersion of(long peer) {
        return byPeer.get(peer);
    }
}
