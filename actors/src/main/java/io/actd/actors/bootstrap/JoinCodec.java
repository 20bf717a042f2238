package io.actd.actors.bootstrap;

import io.actd.actors.bootstrap.JoinMessage.Bootstrapping;
import io.actd.actors.bootstrap.JoinMessage.Described;
import io.actd.actors.bootstrap.JoinMessage.NotReady;
import io.actd.actors.bootstrap.JoinMessage.Starting;
import io.actd.persistence.identity.Incarnation;
import io.actd.protocol.join.ClusterAnswer;

/** Converts between {@link JoinMessage.DescribeResponse} and its message in {@code join.proto}. */
final class JoinCodec {
    private JoinCodec() {}

    static ClusterAnswer encode(JoinMessage.DescribeResponse response) {
        return switch (response) {
            case NotReady notReady -> ClusterAnswer.getDefaultInstance();
            case Starting starting ->
                ClusterAnswer.newBuilder()
                        .setClusterId(starting.clusterId())
                        .setHistory(incarnation(starting.incarnation()))
                        .build();
            case Bootstrapping bootstrapping ->
                ClusterAnswer.newBuilder()
                        .setFounder(io.actd.protocol.join.Founder.newBuilder()
                                .setClusterId(bootstrapping.clusterId())
                                .setMemberId(bootstrapping.memberId())
                                .setDisk(bootstrapping.disk())
                                .putAllProposal(bootstrapping.proposal()))
                        .build();
            case Described described ->
                ClusterAnswer.newBuilder()
                        .setReady(true)
                        .setClusterId(described.cluster().id())
                        .setClusterVersion(described.cluster().version())
                        .addAllMembers(described.cluster().members())
                        .setRemoved(described.removed())
                        .setReplacementRemoved(described.replacementRemoved())
                        .setHistory(incarnation(described.cluster().incarnation()))
                        .setHasLeader(described.hasLeader())
                        .setUptimeSeconds(described.uptimeSeconds())
                        .putAllDisks(described.cluster().disks())
                        .build();
        };
    }

    static JoinMessage.DescribeResponse decode(ClusterAnswer response) {
        if (response.hasFounder()) {
            var bootstrapping = response.getFounder();
            return new Bootstrapping(
                    bootstrapping.getClusterId(),
                    bootstrapping.getMemberId(),
                    bootstrapping.getDisk(),
                    bootstrapping.getProposalMap());
        }
        var encoded = response.getHistory();
        var incarnation = new Incarnation(encoded.getId(), encoded.getSince(), encoded.getFoundersMap());
        if (!response.getReady())
            return response.hasHistory() ? new Starting(response.getClusterId(), incarnation) : NotReady.INSTANCE;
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

    private static io.actd.protocol.join.History incarnation(Incarnation incarnation) {
        return io.actd.protocol.join.History.newBuilder()
                .setId(incarnation.id())
                .setSince(incarnation.sinceMillis())
                .putAllFounders(incarnation.initialDisks())
                .build();
    }
}
