package io.actd.actors.membership;

import io.actd.actors.member.MemberApi;
import java.util.ArrayList;
import java.util.List;

/** Finds the voters that a member without a leader waits for. */
public final class MissingVoters {
    private MissingVoters() {}

    /**
     * Returns {@code name=peerUrls} for each disconnected voter, or an empty list if the connected voters form a
     * quorum.
     */
    public static List<String> of(MemberApi member) {
        var membership = member.state().membership();
        var missing = new ArrayList<String>();
        for (long voter : membership.voters()) {
            if (voter == member.memberId() || member.connections().isConnected(voter)) continue;
            var peer = member.state().members().find(voter);
            if (peer == null) continue;
            var name = peer.getName().isEmpty() ? Long.toHexString(voter) : peer.getName();
            missing.add(name + "=" + String.join(",", peer.getPeerURLsList()));
        }
        boolean enough = membership.voters().size() - missing.size() >= membership.quorum();
        return enough ? List.of() : missing;
    }
}
