package io.actd.actors.member;

import io.actd.actors.api.MemberMetrics;
import io.actd.persistence.environment.Environment;
import io.actd.actors.peer.PeerNetwork;

/**
 * The environment, storage, network and metrics that a member uses.
 *
 * @param network connects it to the other members
 */
public record MemberParts(Environment environment, Storage storage, PeerNetwork network, MemberMetrics metrics) {
    /** For a cluster of one member, with the storage settings of a real process. */
    public static MemberParts alone(Environment environment, MemberMetrics metrics) {
        return new MemberParts(environment, Storage.DEFAULT, PeerNetwork.NONE, metrics);
    }
}
