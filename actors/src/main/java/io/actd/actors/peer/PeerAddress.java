package io.actd.actors.peer;

import java.util.List;

/**
 * Where a member can be reached.
 *
 * @param memberId not 0
 * @param peerUrls the URLs to dial; if there are none, the member can only dial in
 */
public record PeerAddress(long memberId, List<String> peerUrls) {
    /**
     * Copies the URLs.
     *
     * @throws IllegalArgumentException if the member ID is 0
     */
    public PeerAddress {
        peerUrls = List.copyOf(peerUrls);
        if (memberId == 0) {
            throw new IllegalArgumentException("no peer address: " + Long.toHexString(memberId) + " " + peerUrls);
        }
    }
}
