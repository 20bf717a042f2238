package io.actd.requests.cluster;

import com.google.protobuf.Message;
import io.actd.actors.api.MemberChange;
import io.actd.actors.api.MemberEvent.TransferReason;
import io.actd.actors.api.ResponseCallback;
import io.actd.persistence.identity.MemberIds;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.api.Member;
import io.actd.protocol.api.MemberAddRequest;
import io.actd.protocol.api.MemberAddResponse;
import io.actd.protocol.api.MemberListResponse;
import io.actd.protocol.api.MemberPromoteRequest;
import io.actd.protocol.api.MemberPromoteResponse;
import io.actd.protocol.api.MemberRemoveRequest;
import io.actd.protocol.api.MemberRemoveResponse;
import io.actd.protocol.api.MemberUpdateRequest;
import io.actd.protocol.api.MemberUpdateResponse;
import io.actd.protocol.api.MoveLeaderRequest;
import io.actd.protocol.extension.TransferLeadershipRequest;
import io.actd.requests.Call;
import io.actd.requests.Procedure;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Operation.Consistency;
import io.actd.statemachine.operation.Operation.RequestLimits;
import java.util.concurrent.CompletionStage;

/**
 * A change to the cluster, which needs root. A response with members lists them as they are afterwards (spec M-1,
 * M-12).
 */
public interface ClusterChange extends Procedure, Operation.ForRoot {
    @Override
    default Policy policy() {
        return Policy.write(Priority.ADMIN, Kind.MAINTENANCE, Feature.ETCD, BlockedBy.NONE, Idempotence.IDEMPOTENT);
    }

    /**
     * Changes the membership, and completes the response with the members afterwards. The change may be applied here or
     * on the leader, so the response gets this member's header.
     */
    private static CompletionStage<Message> apply(MemberChange change, Call call, Message.Builder response) {
        var type = response.getDescriptorForType();
        return ResponseCallback.ask(
                        callback -> call.member().changeMembers(change, callback),
                        MemberListResponse.class,
                        call::isUnwanted)
                .thenApply(list -> response.setField(
                                type.findFieldByName("header"), call.member().header(0))
                        .setField(type.findFieldByName("members"), list.getMembersList())
                        .build());
    }

    /** Spec M-3 to M-6. The current time is an input to the member's ID (spec OP-38). */
    record Add(MemberAddRequest request) implements ClusterChange {

        @Override
        public void validate(RequestLimits limits) {
            var urls = request.getPeerURLsList();
            EtcdError.BAD_MEMBER_URLS.throwIf(
                    PeerUrls.areTooLong(urls) || PeerUrls.normalize(urls).isEmpty());
        }

        @Override
        public CompletionStage<Message> execute(Call call) {
            var urls = PeerUrls.normalize(request.getPeerURLsList());
            var added = Member.newBuilder()
                    .setID(MemberIds.added(urls, call.state().clock().epochMillis() / 1000))
                    .addAllPeerURLs(urls)
                    .setIsLearner(request.getIsLearner())
                    .build();
            return apply(
                    new MemberChange.Add(added),
                    call,
                    MemberAddResponse.newBuilder().setMember(added));
        }
    }

    /** Spec M-8. */
    record Remove(MemberRemoveRequest request) implements ClusterChange {

        @Override
        public CompletionStage<Message> execute(Call call) {
            return apply(new MemberChange.Remove(request.getID()), call, MemberRemoveResponse.newBuilder());
        }
    }

    /** Accepts any URLs (spec M-9), unless they are too long. */
    record Update(MemberUpdateRequest request) implements ClusterChange {

        @Override
        public void validate(RequestLimits limits) {
            EtcdError.BAD_MEMBER_URLS.throwIf(PeerUrls.areTooLong(request.getPeerURLsList()));
        }

        @Override
        public CompletionStage<Message> execute(Call call) {
            var change = new MemberChange.Update(request.getID(), request.getPeerURLsList());
            return apply(change, call, MemberUpdateResponse.newBuilder());
        }
    }

    /** Spec M-10. */
    record Promote(MemberPromoteRequest request) implements ClusterChange {

        @Override
        public CompletionStage<Message> execute(Call call) {
            return apply(new MemberChange.Promote(request.getID()), call, MemberPromoteResponse.newBuilder());
        }
    }

    /** Like {@link MoveLeader}, for a client that cannot reach the leader. */
    record TransferLeadership(TransferLeadershipRequest request) implements ClusterChange {
        @Override
        public Policy policy() {
            return Policy.write(
                            Priority.ADMIN,
                            Kind.MAINTENANCE,
                            Feature.EXTENSIONS,
                            BlockedBy.NONE,
                            Idempotence.IDEMPOTENT)
                    .with(Consistency.LEADER);
        }

        @Override
        public CompletionStage<Message> execute(Call call) {
            var move = MoveLeaderRequest.newBuilder().setTargetID(request.getTargetId());
            return ResponseCallback.ask(
                    callback -> call.member().forward(move, callback), Message.class, call::isUnwanted);
        }
    }

    /** Only the leader serves it (spec MT-12). */
    record MoveLeader(MoveLeaderRequest request) implements ClusterChange {
        @Override
        public Policy policy() {
            return ClusterChange.super.policy().with(Consistency.LEADER);
        }

        @Override
        public CompletionStage<Message> execute(Call call) {
            EtcdError.NOT_LEADER.throwIf(!call.member().status().isLeader());
            return ResponseCallback.ask(
                    callback ->
                            call.member().transferLeadership(request.getTargetID(), TransferReason.REQUESTED, callback),
                    Message.class);
        }
    }
}
