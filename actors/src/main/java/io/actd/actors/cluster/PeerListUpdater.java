package io.actd.actors.cluster;

import io.actd.actors.api.PeerConnections;
import io.actd.actors.member.MemberApi;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.peer.PeerAddress;
import io.actd.actors.peer.PeerTransport;
import io.actd.protocol.api.Member;
import io.actd.statemachine.StateView;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;

/**
 * Passes the applied members and their addresses to the transport, and detects this member's removal. Run it at startup
 * and after each membership change.
 */
public final class PeerListUpdater implements Runnable {
    private final long self;
    private final StateView state;
    private final List<Member> initialMembers;
    private final PeerTransport peers;
    private final PeerConnections connections;
    private final Runnable onRemoved;
    private volatile List<String> ownPeerUrls;

    /** Creates an updater that runs {@code onRemoved} when it finds this member removed. */
    public PeerListUpdater(MemberApi member, MemberConfig config, PeerTransport peers, Runnable onRemoved) {
        this.self = config.self().getID();
        this.state = member.state();
        this.initialMembers = config.initialMembers();
        this.peers = peers;
        this.connections = member.connections();
        this.onRemoved = onRemoved;
        this.ownPeerUrls = config.self().getPeerURLsList();
    }

    /**
     * Returns this member's peer URLs in the last membership that contained it. The flags may differ after a restart.
     */
    public List<String> ownPeerUrls() {
        return ownPeerUrls;
    }

    @Override
    public void run() {
        var applied = state.members().all();
        var known = new ArrayList<>(applied);
        // A new member first applies memberships from before it joined, which may lack the leader.
        if (state.members().find(self) == null) {
            initialMembers.stream().filter(member -> isUnknown(member.getID())).forEach(known::add);
        }
        var ids = new HashSet<Long>();
        var addresses = new ArrayList<PeerAddress>();
        for (var member : known) {
            ids.add(member.getID());
            if (member.getID() == self) ownPeerUrls = member.getPeerURLsList();
            addresses.add(new PeerAddress(member.getID(), member.getPeerURLsList()));
        }
        peers.members(addresses);
        connections.retain(ids);
        if (state.members().wasRemoved(self)) onRemoved.run();
    }

    /**
     * Passes the address of a sender that is not in the applied membership to the transport. Unless it was removed, it
     * must have joined by a change that is not applied yet. Called on any thread.
     */
    public void introduce(PeerAddress sender) {
        if (isUnknown(sender.memberId())) peers.introduce(sender);
    }

    /**
     * Passes the addresses at which a member has responded to the transport, unless it was removed. Called on any
     * thread.
     */
    public void onFound(PeerAddress found) {
        if (!state.members().wasRemoved(found.memberId())) peers.introduce(found);
    }

    private boolean isUnknown(long id) {
        return state.members().find(id) == null && !state.members().wasRemoved(id);
    }
}
