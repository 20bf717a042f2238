package io.actd.actors.bootstrap;

import io.actd.actors.bootstrap.JoinMessage.Described;
import io.actd.actors.bootstrap.JoinMessage.Founder;
import io.actd.actors.bootstrap.JoinMessage.NotReady;
import io.actd.actors.bootstrap.JoinMessage.Starting;
import io.actd.persistence.identity.Incarnation;
import io.actd.protocol.join.ClusterAnswer;

/** Converts between {@link JoinMessage.ClusterAnswer} and its message in {@code join.proto}. */
final class JoinCodec {
    private JoinCodec() {}

    static ClusterAnswer encode(JoinMessage.ClusterAnswer answer) {
        return switch (answer) {
            case NotReady notReady -> ClusterAnswer.getDefaultInstance();
            case Starting starting ->
                ClusterAnswer.newBuilder()
                        .setClusterId(starting.clusterId())
                        .setHistory(history(starting.history()))
                        .build();
            case Founder founder ->
                ClusterAnswer.newBuilder()
                        .setFounder(io.actd.protocol.join.Founder.newBuilder()
                                .setClusterId(founder.clusterId())
                                .setMemberId(founder.memberId())
                                .setDisk(founder.disk())
                                .putAllProposal(founder.proposal()))
                        .build();
            case Described described ->
                ClusterAnswer.newBuilder()
                        .setReady(true)
                        .setClusterId(described.cluster().id())
                        .setClusterVersion(described.cluster().version())
                        .addAllMembers(described.cluster().members())
                        .setRemoved(described.removed())
                        .setReplacementRemoved(described.replacementRemoved())
                        .setHistory(history(described.cluster().history()))
                        .setHasLeader(described.hasLeader())
                        .setUptimeSeconds(described.uptimeSeconds())
                        .putAllDisks(described.cluster().disks())
                        .build();
        };
    }

    static JoinMessage.ClusterAnswer decode(ClusterAnswer answer) {
        if (answer.hasFounder()) {
            var founder = answer.getFounder();
            return new Founder(
                    founder.getClusterId(), founder.getMemberId(), founder.getDisk(), founder.getProposalMap());
        }
        var told = answer.getHistory();
        var history = new Incarnation(told.getId(), told.getSince(), told.getFoundersMap());
        if (!answer.getReady())
            return answer.hasHistory() ? new Starting(answer.getClusterId(), history) : NotReady.INSTANCE;
        var cluster = new ClusterDescription(
                answer.getClusterId(),
                answer.getClusterVersion(),
                answer.getMembersList(),
                history,
                answer.getDisksMap());
        return new Described(
                cluster,
                answer.getRemoved(),
                answer.getReplacementRemoved(),
                answer.getHasLeader(),
                answer.getUptimeSeconds());
    }

    private static io.actd.protocol.join.History history(Incarnation history) {
        return io.actd.protocol.join.History.newBuilder()
                .setId(history.id())
                .setSince(history.sinceMillis())
                .putAllFounders(history.initialDisks())
                .build();
    }
}
