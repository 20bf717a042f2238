package io.actd.node.config;

import io.actd.actors.bootstrap.StartProtocol;
import io.actd.actors.member.MemberConfig.Start;
import io.actd.extensions.Url;
import io.actd.protocol.api.Member;
import java.util.Collection;
import java.util.List;

/**
 * The identity of this member and, if it has no WAL yet, the membership it starts with (spec OP-32, OP-38).
 *
 * @param self this member's ID, name, peer URLs and advertised client URLs
 * @param members the starting membership; empty on a restart
 */
public record MemberIdentity(Member self, long clusterId, Start start, List<Member> members) {
    /**
     * Returns the identity on a restart: the IDs come from the WAL, and the initial-* flags are ignored (spec OP-32,
     * OP-37).
     */
    public static MemberIdentity forRestart(NodeConfig config, long memberId, long clusterId) {
        var start = config.bootstrap().forceNew() ? Start.FORCE_NEW_CLUSTER : Start.BOOTSTRAP;
        return new MemberIdentity(self(config, memberId), clusterId, start, List.of());
    }

    /** Returns the identity of a member that has bootstrapped or joined a cluster. */
    public static MemberIdentity of(NodeConfig config, StartProtocol.StartMember accepted) {
        return new MemberIdentity(
                self(config, accepted.memberId()), accepted.clusterId(), accepted.start(), accepted.members());
    }

    private static Member self(NodeConfig config, long memberId) {
        return Member.newBuilder()
                .setID(memberId)
                .setName(config.name())
                .addAllPeerURLs(texts(config.urls().advertisedPeers()))
                .addAllClientURLs(texts(config.urls().advertisedClients()))
                .build();
    }

    static List<String> texts(Collection<Url> urls) {
        return urls.stream().map(Url::text).toList();
    }
}
