package io.actd.actors.peer.transport;

import java.util.Optional;

/** The JSON documents that a peer port serves over HTTP (spec OP-79). */
@FunctionalInterface
public interface PeerPages {
    /** The bodies of {@code /members} and {@code /version}. */
    record Content(long clusterId, String members, String version) {}

    /** Returns the documents, or empty while the member does not know its cluster. It must not block. */
    Optional<Content> current();
}
