package io.actd.client;

import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.ClusterGrpc;
import io.actd.protocol.api.DefragmentRequest;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.MemberAddRequest;
import io.actd.protocol.api.MemberListRequest;
import io.actd.protocol.api.MemberPromoteRequest;
import io.actd.protocol.api.MemberRemoveRequest;
import io.actd.protocol.api.MemberUpdateRequest;
import io.actd.protocol.api.MoveLeaderRequest;
import io.actd.protocol.api.StatusRequest;
import java.time.Duration;
import java.util.List;

/**
 * The Cluster and Maintenance services, from {@link Store#cluster}. Calls block and fail like those of {@link Store}.
 * With authentication enabled, changes require the role {@code root}. Member IDs are unsigned, and the command-line
 * tools print them as {@link Long#toHexString} does.
 */
public final class ClusterAdmin {
    /**
     * A member of the cluster.
     *
     * @param name empty until the member has started
     * @param clientUrls empty until the member has started
     * @param learner whether it replicates the log without voting
     */
    public record Member(long id, String name, List<String> peerUrls, List<String> clientUrls, boolean learner) {}

    /**
     * The local state of one member.
     *
     * @param version the etcd version that it implements, e.g. {@code 3.7.1}
     * @param leaderId 0 if it knows no leader
     * @param revision the revision of its store
     * @param raftIndex its commit index
     * @param dbSizeBytes the size of its store before compression, which counts against the quota
     * @param dbSizeInUseBytes the part of that size that defragmentation cannot free
     * @param errors active alarms and other problems; empty for a healthy member
     */
    public record MemberStatus(
            long clusterId,
            long memberId,
            String version,
            long leaderId,
            boolean learner,
            long revision,
            long raftTerm,
            long raftIndex,
            long raftAppliedIndex,
            long dbSizeBytes,
            long dbSizeInUseBytes,
            List<String> errors) {}

    /**
     * An active alarm.
     *
     * @param type {@code NOSPACE} or {@code CORRUPT}
     */
    public record Alarm(long memberId, String type) {}

    private final ActiveCalls calls;

    ClusterAdmin(ActiveCalls calls) {
        this.calls = calls;
    }

    private static Member member(io.actd.protocol.api.Member member) {
        return new Member(
                member.getID(),
                member.getName(),
                List.copyOf(member.getPeerURLsList()),
                List.copyOf(member.getClientURLsList()),
                member.getIsLearner());
    }

    /** Lists the members with a linearizable read, which needs a quorum. */
    public List<Member> members() {
        var request = MemberListRequest.newBuilder().setLinearizable(true).build();
        return calls.read(ClusterGrpc.getMemberListMethod(), request).getMembersList().stream()
                .map(ClusterAdmin::member)
                .toList();
    }

    /** Adds a voting member, which counts towards the quorum even before it has started. */
    public Member addMember(List<String> peerUrls) {
        return add(peerUrls, false);
    }

    /** Adds a learner, which does not vote until it is promoted. */
    public Member addLearner(List<String> peerUrls) {
        return add(peerUrls, true);
    }

    private Member add(List<String> peerUrls, boolean learner) {
        var request = MemberAddRequest.newBuilder()
                .addAllPeerURLs(peerUrls)
                .setIsLearner(learner)
                .build();
        return member(calls.write(ClusterGrpc.getMemberAddMethod(), request).getMember());
    }

    /** Makes a learner a voting member. The store rejects this until the learner has caught up. */
    public void promoteMember(long id) {
        calls.write(
                ClusterGrpc.getMemberPromoteMethod(),
                MemberPromoteRequest.newBuilder().setID(id).build());
    }

    /** Replaces the peer URLs of a member. */
    public void updateMember(long id, List<String> peerUrls) {
        var request = MemberUpdateRequest.newBuilder()
                .setID(id)
                .addAllPeerURLs(peerUrls)
                .build();
        calls.write(ClusterGrpc.getMemberUpdateMethod(), request);
    }

    /** Removes a member. */
    public void removeMember(long id) {
        calls.write(
                ClusterGrpc.getMemberRemoveMethod(),
                MemberRemoveRequest.newBuilder().setID(id).build());
    }

    /** Transfers leadership to a voting member. The current leader must be among the client's endpoints. */
    public void moveLeader(long id) {
        calls.write(
                MaintenanceGrpc.getMoveLeaderMethod(),
                MoveLeaderRequest.newBuilder().setTargetID(id).build());
    }

    /**
     * Reads the status of one member over a new connection. Needs no quorum, unless the client must log in.
     *
     * @param endpoint a client URL of the member, which need not be among the client's endpoints
     */
    public MemberStatus status(String endpoint) {
        try (var member = Store.connect(calls.settings().withEndpoint(endpoint))) {
            var status = member.calls().read(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
            var header = status.getHeader();
            return new MemberStatus(
                    header.getClusterId(),
                    header.getMemberId(),
                    status.getVersion(),
                    status.getLeader(),
                    status.getIsLearner(),
                    header.getRevision(),
                    status.getRaftTerm(),
                    status.getRaftIndex(),
                    status.getRaftAppliedIndex(),
                    status.getDbSize(),
                    status.getDbSizeInUse(),
                    List.copyOf(status.getErrorsList()));
        }
    }

    /**
     * Defragments the store of one member.
     *
     * @param endpoint as for {@link #status}
     * @param timeout replaces the client's timeout, which is too short for a large store
     */
    public void defragment(String endpoint, Duration timeout) {
        try (var member = Store.connect(calls.settings().withEndpoint(endpoint).withTimeout(timeout))) {
            member.calls().write(MaintenanceGrpc.getDefragmentMethod(), DefragmentRequest.getDefaultInstance());
        }
    }

    /** Lists the active alarms of all members. */
    public List<Alarm> alarms() {
        return calls.read(MaintenanceGrpc.getAlarmMethod(), AlarmRequest.getDefaultInstance()).getAlarmsList().stream()
                .map(alarm -> new Alarm(alarm.getMemberID(), alarm.getAlarm().name()))
                .toList();
    }

    /** Clears an alarm that {@link #alarms} returned. */
    public void disarm(Alarm alarm) {
        var request = AlarmRequest.newBuilder()
                .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                .setMemberID(alarm.memberId())
                .setAlarm(AlarmType.valueOf(alarm.type()));
        calls.write(MaintenanceGrpc.getAlarmMethod(), request.build());
    }
}
