package io.actd.node.server;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.actd.actors.member.MemberApi;
import io.actd.actors.peer.PeerUrl;
import io.actd.actors.peer.pekkocluster.PekkoCluster;
import io.actd.actors.peer.pekkocluster.PekkoConfig;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.Member;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.Address;

/**
 * Raft's membership as this member has applied it, in the JSON of Pekko Management's {@code /cluster/members}. Pekko's
 * own page shows the gossip, which forgets a dead member and has another leader (ADR 4). Thread-safe.
 *
 * @param zone that of this member; empty for none
 */
record ClusterMembersPage(MemberApi self, PekkoCluster gossip, String zone) {
    /** Every node of a Pekko cluster has the role of its data center. */
    private static final String DATA_CENTER_ROLE = "dc-default";

    /** Returns whether the applied membership has this member. */
    boolean hasSelf() {
        return self.state().members().find(self.memberId()) != null;
    }

    /** Returns the whole page. */
    JsonNode all() {
        var state = self.state();
        var members = state.members().all();
        var selfNode = addressOf(self.memberId(), members);
        var page = JsonNodeFactory.instance.objectNode().put("selfNode", selfNode);
        var described = page.putArray("members");
        var unreachable = page.putArray("unreachable");
        var voters = page.putArray("voters");
        for (var member : members) {
            var node = addressOf(member).toString();
            boolean reachable = isReachable(member);
            described.add(describe(member, reachable));
            if (!reachable) {
                unreachable.addObject().put("node", node).putArray("observedBy").add(selfNode);
            }
            if (!member.getIsLearner()) voters.add(node);
        }
        addLeader(page, members);
        var alarms = page.putArray("alarms");
        for (var alarm : state.alarms().active(AlarmType.NONE)) {
            alarms.addObject()
                    .put("memberId", Long.toHexString(alarm.getMemberID()))
                    .put("alarm", alarm.getAlarm().name());
        }
        gossip.failure().ifPresent(reason -> page.put("gossipError", reason));
        return page;
    }

    /** Returns the member with this address, which may lack {@code pekko://}. */
    Optional<JsonNode> find(String address) {
        return self.state().members().all().stream()
                .filter(member -> address.equals(addressOf(member).toString())
                        || address.equals(addressOf(member).hostPort()))
                .findFirst()
                .map(member -> describe(member, isReachable(member)));
    }

    /** In Pekko, the oldest node runs the singletons, and is best stopped last. Here that is the leader. */
    private void addLeader(ObjectNode page, List<Member> members) {
        var oldestPerRole = page.putObject("oldestPerRole");
        long leader = self.status().leader();
        for (var member : members) {
            if (member.getID() != leader) continue;
            var node = addressOf(member).toString();
            page.put("leader", node).put("oldest", node);
            rolesOf(member).forEach(role -> oldestPerRole.put(role, node));
        }
    }

    private JsonNode describe(Member member, boolean reachable) {
        // A member publishes its client URLs when it first runs.
        var status = member.getClientURLsCount() == 0 ? "Joining" : "Up";
        var described = JsonNodeFactory.instance
                .objectNode()
                .put("node", addressOf(member).toString())
                .put("nodeUid", Long.toString(member.getID()))
                .put("status", status);
        rolesOf(member).forEach(described.putArray("roles")::add);
        return described
                .put("name", member.getName())
                .put("memberId", Long.toHexString(member.getID()))
                .put("reachable", reachable)
                .put("gossip", gossipStateOf(member));
    }

    private boolean isSelf(Member member) {
        return member.getID() == self.memberId();
    }

    private boolean isReachable(Member member) {
        return isSelf(member) || self.connections().isConnected(member.getID());
    }

    private List<String> rolesOf(Member member) {
        var roles = new ArrayList<>(List.of(DATA_CENTER_ROLE));
        if (!member.getIsLearner()) roles.add("voter");
        else roles.add(self.state().members().isReplica(member.getID()) ? "replica" : "learner");
        var itsZone = isSelf(member) ? zone : self.reachability().zoneOf(member.getID());
        if (!itsZone.isEmpty()) roles.add(PekkoConfig.ZONE_ROLE + itsZone);
        return roles;
    }

    private String gossipStateOf(Member member) {
        var view = self.reachability();
        return isSelf(member) && view.joined() ? "Up" : view.stateOf(member.getID());
    }

    private static String addressOf(long memberId, List<Member> members) {
        return members.stream()
                .filter(member -> member.getID() == memberId)
                .findAny()
                .map(ClusterMembersPage::addressOf)
                .orElseGet(() -> withoutHost(memberId))
                .toString();
    }

    /** Returns an address that depends only on the membership, so that all members name this one alike. */
    private static Address addressOf(Member member) {
        return PeerUrl.parseAll(member.getPeerURLsList()).stream()
                .filter(url -> !url.unix())
                .findFirst()
                .map(url -> url.address(ActorSystemFactory.SYSTEM_NAME))
                .orElseGet(() -> withoutHost(member.getID()));
    }

    private static Address withoutHost(long memberId) {
        return new Address("pekko", ActorSystemFactory.SYSTEM_NAME, Long.toHexString(memberId), 0);
    }
}
