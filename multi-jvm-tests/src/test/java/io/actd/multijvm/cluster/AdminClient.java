package io.actd.multijvm.cluster;

import com.google.protobuf.Message;
import io.actd.multijvm.client.EtcdClient;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.AuthEnableRequest;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.AuthUserGrantRoleRequest;
import io.actd.protocol.api.ClusterGrpc;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.MemberAddRequest;
import io.actd.protocol.api.MemberRemoveRequest;
import io.actd.protocol.api.MoveLeaderRequest;
import io.actd.protocol.auth.UserAddOptions;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import java.util.Optional;

/**
 * Sends administrative requests to one member. Each {@code try…} method returns true if the change was made, and empty
 * if it is not possible at the moment.
 */
final class AdminClient {
    private static final String URL_KNOWN = "Peer URLs already exists";

    private final ClusterMember member;

    private AdminClient(ClusterMember member) {
        this.member = member;
    }

    static AdminClient of(ClusterMember member) {
        return new AdminClient(member);
    }

    /** Only the leader accepts this (spec MT-12). It aborts the transfer if the target lags too far behind. */
    void tryMoveLeader(long to) {
        tryTo(
                MaintenanceGrpc.getMoveLeaderMethod(),
                MoveLeaderRequest.newBuilder().setTargetID(to).build(),
                "");
    }

    /** Removes a member. */
    Optional<Boolean> tryRemove(long id) {
        return tryTo(
                ClusterGrpc.getMemberRemoveMethod(),
                MemberRemoveRequest.newBuilder().setID(id).build(),
                "member not found");
    }

    /** Adds a voter. */
    Optional<Boolean> tryAdd(String peerUrl) {
        return tryTo(
                ClusterGrpc.getMemberAddMethod(),
                MemberAddRequest.newBuilder().addPeerURLs(peerUrl).build(),
                URL_KNOWN);
    }

    /** Adds a learner. */
    Optional<Boolean> tryAddLearner(String peerUrl) {
        MemberAddRequest request = MemberAddRequest.newBuilder()
                .addPeerURLs(peerUrl)
                .setIsLearner(true)
                .build();
        return tryTo(ClusterGrpc.getMemberAddMethod(), request, URL_KNOWN);
    }

    /** Disarms the NOSPACE alarm of a member. */
    Optional<Boolean> tryDisarm(long id) {
        AlarmRequest request = AlarmRequest.newBuilder()
                .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                .setMemberID(id)
                .setAlarm(AlarmType.NOSPACE)
                .build();
        return tryTo(MaintenanceGrpc.getAlarmMethod(), request, "");
    }

    /** Adds the user {@code root}, who has no password, and enables authentication. */
    Optional<Boolean> tryEnableAuth() {
        var user = AuthUserAddRequest.newBuilder()
                .setName("root")
                .setOptions(UserAddOptions.newBuilder().setNoPassword(true))
                .build();
        var grant = AuthUserGrantRoleRequest.newBuilder()
                .setUser("root")
                .setRole("root")
                .build();
        return tryTo(AuthGrpc.getUserAddMethod(), user, "user name already exists")
                .flatMap(added -> tryTo(AuthGrpc.getUserGrantRoleMethod(), grant, ""))
                .flatMap(granted -> tryTo(AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance(), ""));
    }

    /** {@code alreadyDone} is the error text that means an earlier attempt succeeded but its response was lost. */
    private <Q extends Message, R extends Message> Optional<Boolean> tryTo(
            MethodDescriptor<Q, R> method, Q request, String alreadyDone) {
        try (EtcdClient client = member.connect()) {
            client.call(method, request);
            return Optional.of(true);
        } catch (StatusRuntimeException e) {
            String why = String.valueOf(e.getStatus().getDescription());
            return !alreadyDone.isEmpty() && why.contains(alreadyDone) ? Optional.of(true) : Optional.empty();
        }
    }
}
