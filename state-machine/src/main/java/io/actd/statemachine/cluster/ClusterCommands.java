package io.actd.statemachine.cluster;

import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.DowngradeInfo;
import io.actd.protocol.api.Member;
import io.actd.protocol.membership.ClusterMemberAttrSetRequest;
import io.actd.protocol.membership.ClusterVersionSetRequest;
import io.actd.protocol.membership.DowngradeInfoSetRequest;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.State;
import java.util.function.Consumer;

/** The commands with which members publish their attributes and versions. Each responds with the list of members. */
public final class ClusterCommands {
    private ClusterCommands() {}

    /** Stores the name and client URLs of a member (spec M-2). */
    public record SetAttributes(ClusterMemberAttrSetRequest request) implements Command.Internal {

        @Override
        public Effect evaluate(State state, Permissions caller) {
            var member = updatedMember(ClusterTable.of(state));
            return change(state, cluster -> cluster.put(member));
        }

        Member updatedMember(ClusterTable cluster) {
            var attributes = request.getMemberAttributes();
            return cluster.require(request.getMemberID()).toBuilder()
                    .setName(attributes.getName())
                    .clearClientURLs()
                    .addAllClientURLs(attributes.getClientUrlsList())
                    .build();
        }
    }

    /** Sets the version that all members support (spec MT-17). */
    public record SetVersion(ClusterVersionSetRequest request) implements Command.Internal {

        @Override
        public Effect evaluate(State state, Permissions caller) {
            return change(state, cluster -> cluster.setVersion(ServerVersion.parse(request.getVer())));
        }
    }

    /** Starts or cancels a downgrade (spec MT-16). */
    public record SetDowngrade(DowngradeInfoSetRequest request) implements Command.Internal {

        @Override
        public Effect evaluate(State state, Permissions caller) {
            var info =
                    DowngradeInfo.newBuilder().setEnabled(request.getEnabled()).setTargetVersion(request.getVer());
            return change(state, cluster -> cluster.setDowngradeInfo(info.build()));
        }
    }

    /** Returns an effect that makes the change, and responds with the list of members. */
    static Command.Effect change(State state, Consumer<ClusterTable> change) {
        return () -> {
            change.accept(ClusterTable.of(state));
            return MemberList.of(state);
        };
    }
}
