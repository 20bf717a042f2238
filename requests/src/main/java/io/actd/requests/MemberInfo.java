package io.actd.requests;

import io.actd.actors.api.ReadApi;
import io.actd.actors.api.ServiceStatus;
import io.actd.protocol.api.AlarmMember;
import io.actd.protocol.api.AlarmType;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A member at one moment, for its health and version endpoints and for the headers of errors.
 *
 * @param storeId the identity hash of the store, which a snapshot replaces
 * @param leaderTerm the term in which this member leads; 0 if it does not
 * @param clusterVersion such as {@code 3.7.0}; null until it is decided, as is {@code storageVersion}
 */
public record MemberInfo(
        long revision,

        int storeId,
        long leaderTerm,
        boolean hasLeader,
        boolean isManualLearner,
        ServiceStatus service,
        boolean authEnabled,
        List<AlarmMember> alarms,
        @Nullable String clusterVersion,
        @Nullable String storageVersion) {
    /** Describes the member as it is now. */
    public static MemberInfo of(ReadApi member) {
        var state = member.state();
        var status = member.status();
        return new MemberInfo(
                state.store().revision(),
                System.identityHashCode(state.store()),
                status.isLeader() ? status.term() : 0,
                status.hasLeader(),
                member.isManualLearner(),
                member.serviceStatus(),
                state.auth().enabled(),
                state.alarms().active(AlarmType.NONE),
                state.members().clusterVersion(),
                state.members().storageVersion());
    }

    /** Returns the body of {@code /version}. */
    public String versionJson(String serverVersion) {
        return "{\"etcdserver\":\"" + serverVersion
                + "\",\"etcdcluster\":\"" + (clusterVersion == null ? "not_decided" : clusterVersion)
                + "\",\"storage\":\"" + (storageVersion == null ? "unknown" : storageVersion) + "\"}";
    }
}
