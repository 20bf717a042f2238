package io.actd.node.config;

import io.actd.actors.member.MemberConfig.Start;
import io.actd.node.flag.Url;
import io.actd.protocol.api.Member;
import java.util.Collection;
import java.util.List;

/**
 * The identity of this member and, if it has no WAL yet, the membership it starts with (spec OP-32, OP-38).
 *
 * @param self this member's ID, name, peer URLs and advertised client URLs
 * @param all the starting membership; empty on a restart
 */
public record MemberIdentity(Member self, long clusterId, Start start, List<Member> all) {
    /**
     * Returns the identity on a restart: the IDs come from the WAL, and the initial-* flags are ignored (spec OP-32,
     * OP-37).
     */
    public static MemberIdentity restarted(NodeConfig config, long memberId, long clusterId) {
        var start = config.founding().forceNew() ? Start.FORCE_NEW_CLUSTER : Start.BOOTSTRAP;
        return new MemberIdentity(self(config, memberId), clusterId, start, List.of());
    }

    static Member self(NodeConfig config, long memberId) {
        return Member.newBuilder()
                .setID(memberId)
                .setName(config.name())
                .addAllPeerURLs(texts(config.places().advertisedPeers()))
                .addAllClientURLs(texts(config.places().advertisedClients()))
                .build();
    }

    static List<String> texts(Collection<Url> urls) {
        return urls.stream().map(Url::text).toList();
    }
}
