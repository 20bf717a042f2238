package io.actd.actors.bootstrap;

import io.actd.actors.api.MemberChange;
import io.actd.actors.bootstrap.JoinMessage.DescribeRequest;
import io.actd.actors.bootstrap.JoinMessage.DescribeResponse;
import io.actd.actors.bootstrap.JoinMessage.Described;
import io.actd.actors.bootstrap.JoinMessage.NotReady;
import io.actd.actors.bootstrap.JoinMessage.Starting;
import io.actd.actors.member.MemberApi;
import io.actd.persistence.state.cluster.ClusterTable;
import io.actd.protocol.api.Member;
import java.util.HashMap;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.jspecify.annotations.Nullable;

/**
 * Describes the cluster's membership to any process, from applied state, as etcd does at {@code /members} on its peer
 * port (spec operations.md). A member that is still waiting for a quorum responds too, because it may need the
 * requesting process for that quorum.
 *
 * <p>Sender: the {@link ClusterInfoClient} of any process that reaches the peer port; requests are rare. The actor
 * is stateless. It is not restarted after a failure, and later requests then get no response.
 */
public final class ClusterInfoService {
    /** The name of this actor below {@code /system}. */
    public static final String NAME = "actd-members";

    private ClusterInfoService() {}

    /**
     * Creates the behavior.
     *
     * @param bootstrapping supplies the response until the member's state is loaded
     * @param opened supplies the member, or null until its state is loaded
     * @param ready supplies the same member, or null until it serves clients
     */
    public static Behavior<DescribeRequest> create(
            Supplier<DescribeResponse> bootstrapping,
            Supplier<@Nullable MemberApi> opened,
            Supplier<@Nullable MemberApi> ready) {
        return Behaviors.receive((context, request) -> {
            var member = opened.get();
            var response = member == null
                    ? bootstrapping.get()
                    : response(
                            member,
                            ready.get(),
                            request.subjectId(),
                            request.replacement(),
                            context.getSystem().uptime());
            request.replyTo().tell(response);
            if (member != null && request.replacement() != 0)
                registerDisk(member, request.subjectId(), request.replacement());
            return Behaviors.same();
        });
    }

    /**
     * Builds the response from the member's current state.
     *
     * @param opened the member; null until its state is loaded
     * @param ready the same member; null until it serves clients
     * @param subjectId ID of the member that the request is about; 0 if unknown
     * @param replacement ID of the disk that is to replace that member's disk; 0 for none
     * @param uptimeSeconds how long this member has been running
     */
    public static DescribeResponse response(
            @Nullable MemberApi opened,
            @Nullable MemberApi ready,
            long subjectId,
            long replacement,
            long uptimeSeconds) {
        if (opened == null) return NotReady.INSTANCE;
        var member = ready == null && needsPeers(opened) ? opened : ready;
        if (member == null)
            return new Starting(opened.clusterId(), opened.disk().incarnation());
        var table = member.state().members();
        var version = table.version();
        var incarnation = member.disk().incarnation();
        var members = table.all();
        var disks = new HashMap<>(incarnation.initialDisks());
        disks.putAll(table.disks());
        // While the applier replaces a member, the table may list it without its disk.
        if (members.stream().anyMatch(listed -> table.wasRemoved(listed.getID())))
            return new Starting(member.clusterId(), incarnation);
        var cluster = new ClusterDescription(
                member.clusterId(), version == null ? "" : version.toString(), members, incarnation, disks);
        return new Described(
                cluster,
                table.wasRemoved(subjectId),
                table.wasRemoved(replacement),
                member.status().hasLeader(),
                uptimeSeconds);
    }

    /**
     * Proposes to register a disk without a WAL for a member. This is possible if the member awaits its first disk, or
     * if it is not connected and its disk therefore counts as lost. The requesting process retries until its disk is
     * registered.
     */
    public static void registerDisk(MemberApi member, long memberId, long disk) {
        if (!member.status().hasLeader()) return; // without a leader the proposal would only wait
        var known = member.state().members().disks().get(memberId);
        if (known != null && known == disk)
            return; // already registered; the request was sent before the process learned that
        if (known != null && known == 0) member.changeMembers(new MemberChange.Bind(memberId, disk), outcome -> {});
        else replace(member, memberId, disk);
    }

    /** One replacement at a time: a rejected proposal would only fill the log. */
    static boolean isReplacingOther(ClusterTable table, long lost) {
        return table.all().stream().anyMatch(other -> other.getID() != lost && table.isAutoPromote(other.getID()));
    }

    private static void replace(MemberApi member, long lost, long disk) {
        var table = member.state().members();
        var old = table.find(lost);

        if (old == null || table.find(disk) != null) return;
        boolean alive = member.memberId() == lost || member.connections().isConnected(lost);
        if (alive || isReplacingOther(table, lost)) return;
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
        var voters = waiting.state().membership().voters();
        boolean alone = voters.size() == 1 && voters.contains(waiting.memberId());
        return !voters.isEmpty()
                && !alone
                && waiting.state().appliedIndex() >= waiting.status().commitIndex();
    }
}
