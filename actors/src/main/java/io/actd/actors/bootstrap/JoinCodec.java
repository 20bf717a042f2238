package io.actd.actors.bootstrap;

import io.actd.actors.bootstrap.JoinMessage.Bootstrapping;
import io.actd.actors.bootstrap.JoinMessage.Described;
import io.actd.actors.bootstrap.JoinMessage.NotReady;
import io.actd.actors.bootstrap.JoinMessage.Starting;
import io.actd.persistence.identity.Incarnation;
import io.actd.protocol.join.BootstrappingMember;
import io.actd.protocol.join.ClusterIncarnation;
import io.actd.protocol.join.ClusterInfoResponse;

/** Converts between {@link JoinMessage.DescribeResponse} and its message in {@code join.proto}. */
public final class JoinCodec {
    private JoinCodec() {}

    /** Returns the message, without the fields of managed membership. */
    public static ClusterInfoResponse encode(JoinMessage.DescribeResponse response) {
        return switch (response) {
            case NotReady notReady -> ClusterInfoResponse.getDefaultInstance();
            case Starting starting ->
                ClusterInfoResponse.newBuilder()
                        .setClusterId(starting.clusterId())
                        .setIncarnation(incarnation(starting.incarnation()))
                        .build();
            case Bootstrapping bootstrapping ->
                ClusterInfoResponse.newBuilder()
                        .setBootstrapping(BootstrappingMember.newBuilder()
                                .setClusterId(bootstrapping.clusterId())
                                .setMemberId(bootstrapping.memberId())
                                .setDisk(bootstrapping.disk())
                                .putAllProposal(bootstrapping.proposal()))
                        .build();
            case Described described ->
                ClusterInfoResponse.newBuilder()
                        .setReady(true)
                        .setClusterId(described.cluster().id())
                        .setClusterVersion(described.cluster().version())
                        .addAllMembers(described.cluster().members())
                        .setRemoved(described.removed())
                        .setReplacementRemoved(described.replacementRemoved())
                        .setIncarnation(incarnation(described.cluster().incarnation()))
                        .setHasLeader(described.hasLeader())
                        .setUptimeSeconds(described.uptimeSeconds())
                        .putAllDisks(described.cluster().disks())
                        .build();
        };
    }

    /** Returns the response in a message. */
    public static JoinMessage.DescribeResponse decode(ClusterInfoResponse response) {
        if (response.hasBootstrapping()) {
            var bootstrapping = response.getBootstrapping();
            return new Bootstrapping(
                    bootstrapping.getClusterId(),
                    bootstrapping.getMemberId(),
                    bootstrapping.getDisk(),
                    bootstrapping.getProposalMap());
        }
        var encoded = response.getIncarnation();
        var incarnation = new Incarnation(encoded.getId(), encoded.getSince(), encoded.getInitialDisksMap());
        if (!response.getReady())
            return response.hasIncarnation() ? new Starting(response.getClusterId(), incarnation) : NotReady.INSTANCE;
        var cluster = new ClusterDescription(
                response.getClusterId(),
                response.getClusterVersion(),
                response.getMembersList(),
                incarnation,
                response.getDisksMap());
        return new Described(
                cluster,
                response.getRemoved(),
                response.getReplacementRemoved(),
                response.getHasLeader(),
                response.getUptimeSeconds());
    }

    private static ClusterIncarnation incarnation(Incarnation incarnation) {
        return ClusterIncarnation.newBuilder()
                .setId(incarnation.id())
                .setSince(incarnation.sinceMillis())
                .putAllInitialDisks(incarnation.initialDisks())
                .build();
    }
}
