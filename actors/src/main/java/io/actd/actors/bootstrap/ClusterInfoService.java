package io.actd.actors.bootstrap;

import io.actd.actors.api.MemberChange;
import io.actd.actors.member.MemberApi;
import io.actd.protocol.api.Member;
import io.actd.protocol.join.ClusterInfoRequest;
import io.actd.protocol.join.ClusterInfoResponse;
import java.util.HashMap;

/**
 * Describes the cluster's membership to any process, from applied state, as etcd does at {@code /members} on its peer
 * port (spec operations.md). A member that is still waiting for a quorum responds too, because it may need the
 * requesting process for that quorum.
 *
 * <p>Thread-safe; does not block.
 */
public final class ClusterInfoService {
    private ClusterInfoService() {}

    /**
     * Builds a response from the member's current state. It has only the IDs of the cluster and its incarnation while
     * the member cannot describe the membership yet.
     *
     * @param caughtUp whether the member has applied everything that was committed before it started
     */
    public static ClusterInfoResponse.Builder describe(MemberApi member, boolean caughtUp, ClusterInfoRequest request) {
        var table = member.state().members();
        boolean current = caughtUp || needsPeers(member);
        var cluster = cluster(member);
        // While the applier replaces a member, the table may list it without its disk.
        if (!current || cluster.members().stream().anyMatch(listed -> table.wasRemoved(listed.getID()))) {
            return ClusterInfoResponse.newBuilder()
                    .setClusterId(cluster.id())
                    .setIncarnation(ClusterDescription.encode(cluster.incarnation()));
        }
        return cluster.toResponse()
                .setRemoved(table.wasRemoved(request.getAbout()))
                .setReplacementRemoved(table.wasRemoved(request.getReplacement()))
                .setHasLeader(member.status().hasLeader());
    }

    static ClusterDescription cluster(MemberApi member) {
        var table = member.state().members();
        var version = table.version();
        var incarnation = member.disk().incarnation();
        var members = table.all();
        var disks = new HashMap<>(incarnation.initialDisks());
        disks.putAll(table.disks());
        return new ClusterDescription(
                member.clusterId(), version == null ? "" : version.toString(), members, incarnation, disks);
    }

    /**
     * Proposes to register a disk without a WAL for a member. This is possible if the member awaits its first disk, or
     * if it is not connected and its disk therefore counts as lost. The requesting process retries until its disk is
     * registered.
     */
    public static void registerDisk(MemberApi member, long memberId, long disk) {
        if (!member.status().hasLeader()) return; // without a leader the proposal would only wait
        var known = member.state().members().disks().get(memberId);
        if (known != null && known == disk) {
            return; // already registered; the request was sent before the process learned that
        }
        if (known != null && known == 0) member.changeMembers(new MemberChange.Bind(memberId, disk), outcome -> {});
        else replace(member, memberId, disk);
    }

    private static void replace(MemberApi member, long lost, long disk) {
        var table = member.state().members();
        var old = table.find(lost);

        if (old == null || table.find(disk) != null) return;
        boolean alive = member.memberId() == lost || member.connections().isConnected(lost);
        if (alive || table.isReplacingOther(lost)) return;
        var replacement = Member.newBuilder()
                .setID(disk)
                .setName(old.getName())
                .addAllPeerURLs(old.getPeerURLsList())
                .setIsLearner(true)
                .build();
        member.changeMembers(new MemberChange.Replace(lost, replacement), outcome -> {});
    }

    /**
     * Returns true if this member cannot elect a leader alone and has applied everything that it knows to be committed.
     * An unapplied conf change may be the one that the requesting process waits for.
     */
    private static boolean needsPeers(MemberApi waiting) {
        return !waiting.state().members().all().isEmpty()
                && !waiting.state().membership().isLoneVoter(waiting.memberId())
                && waiting.state().appliedIndex() >= waiting.status().commitIndex();
    }
}
