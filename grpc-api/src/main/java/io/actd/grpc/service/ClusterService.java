package io.actd.grpc.service;

import static io.actd.grpc.call.Permission.CHECKED_LATER;
import static io.actd.grpc.call.Permission.ROOT;

import com.google.protobuf.Message;
import io.actd.actors.api.MemberChange;
import io.actd.actors.api.MembershipApi;
import io.actd.actors.api.ReadApi;
import io.actd.actors.api.ResponseCallback;
import io.actd.grpc.auth.AccessControl;
import io.actd.grpc.call.Requires;
import io.actd.grpc.call.RpcException;
import io.actd.grpc.call.UnaryCall;
import io.actd.persistence.state.AuthChecks;
import io.actd.persistence.state.MemberIds;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.Cluster;
import io.actd.protocol.api.Member;
import io.actd.protocol.api.MemberAddRequest;
import io.actd.protocol.api.MemberAddResponse;
import io.actd.protocol.api.MemberListRequest;
import io.actd.protocol.api.MemberListResponse;
import io.actd.protocol.api.MemberPromoteRequest;
import io.actd.protocol.api.MemberPromoteResponse;
import io.actd.protocol.api.MemberRemoveRequest;
import io.actd.protocol.api.MemberRemoveResponse;
import io.actd.protocol.api.MemberUpdateRequest;
import io.actd.protocol.api.MemberUpdateResponse;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * {@code etcdserverpb.Cluster} (spec cluster.md). Every response lists the members as they are after the change, ascending by id
 * (M-1), under revision 0 (M-12).
 */
public final class ClusterService implements Cluster {
    private final ReadApi member;
    private final MembershipApi membership;
    private final AccessControl access;
    private final InstantSource clock;

    /**
     * @param clock the current time is an input to the id of an added member (spec OP-38)
     */
    public ClusterService(ReadApi member, MembershipApi membership, AccessControl access, InstantSource clock) {
        this.member = member;
        this.membership = membership;
        this.access = access;
        this.clock = clock;
    }

    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<MemberAddResponse> memberAdd(MemberAddRequest request) {
        var call = UnaryCall.current();
        var urls = PeerUrls.normalize(request.getPeerURLsList());
        if (urls.isEmpty() || PeerUrls.areTooLong(urls)) { // spec M-3
            throw new RpcException(EtcdError.BAD_MEMBER_URLS);
        }
        if (access.rejectIfDenied(call, AuthChecks::requireRoot)) return call.response();
        var added = Member.newBuilder()
                .setID(MemberIds.added(urls, clock.instant().getEpochSecond()))
                .addAllPeerURLs(urls)
                .setIsLearner(request.getIsLearner())
                .build();
        membership.changeMembers(
                new MemberChange.Add(added), respondWithMembers(call, members -> MemberAddResponse.newBuilder()
                        .setHeader(member.header(0))
                        .setMember(added)
                        .addAllMembers(members)
                        .build()));
        return call.response();
    }

    @Override
    @Requires(ROOT)
    public CompletionStage<MemberRemoveResponse> memberRemove(MemberRemoveRequest request) {
        var call = UnaryCall.current();
        membership.changeMembers(
                new MemberChange.Remove(request.getID()),
                respondWithMembers(call, members -> MemberRemoveResponse.newBuilder()
                        .setHeader(member.header(0))
                        .addAllMembers(members)
                        .build()));
        return call.response();
    }

    /** The URLs are accepted unvalidated (spec M-9), unless they are too long. */
    @Override
    @Requires(ROOT)
    public CompletionStage<MemberUpdateResponse> memberUpdate(MemberUpdateRequest request) {
        var call = UnaryCall.current();
        if (PeerUrls.areTooLong(request.getPeerURLsList())) {
            throw new RpcException(EtcdError.BAD_MEMBER_URLS);
        }
        membership.changeMembers(
                new MemberChange.Update(request.getID(), request.getPeerURLsList()),
                respondWithMembers(call, members -> MemberUpdateResponse.newBuilder()
                        .setHeader(member.header(0))
                        .addAllMembers(members)
                        .build()));
        return call.response();
    }

    @Override
    @Requires(ROOT)
    public CompletionStage<MemberPromoteResponse> memberPromote(MemberPromoteRequest request) {
        var call = UnaryCall.current();
        membership.changeMembers(
                new MemberChange.Promote(request.getID()),
                respondWithMembers(call, members -> MemberPromoteResponse.newBuilder()
                        .setHeader(member.header(0))
                        .addAllMembers(members)
                        .build()));
        return call.response();
    }

    /** Spec M-11. */
    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<MemberListResponse> memberList(MemberListRequest request) {
        var call = UnaryCall.current();
        var read = new StateRead(
                call,
                () -> access.read(
                        call.caller(),
                        AuthChecks::requireAuthenticated,
                        () -> Outcome.success(MemberListResponse.newBuilder()
                                .setHeader(member.header(0))
                                .addAllMembers(member.state().members().all())
                                .build())));
        if (request.getLinearizable()) member.linearizableRead(read);
        else read.run();
        return call.response();
    }

    /** Responds with the members after the change, whether it was applied here or on the leader. */
    private static ResponseCallback respondWithMembers(UnaryCall call, Function<List<Member>, Message> toResponse) {
        return outcome -> {
            switch (outcome) {
                case Outcome.Success ok ->
                    call.ok(toResponse.apply(((MemberListResponse) ok.response()).getMembersList()));
                case Outcome.Failure rejected -> call.reject(rejected.error());
            }
        };
    }
}
