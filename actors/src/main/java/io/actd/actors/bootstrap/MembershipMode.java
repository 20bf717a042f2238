package io.actd.actors.bootstrap;

import io.actd.actors.api.MemberChange;
import io.actd.actors.bootstrap.DuplicateBootstrapDetector.Evidence;
import io.actd.actors.bootstrap.StartProtocol.StartMember;
import io.actd.actors.member.MemberApi;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.identity.MemberIds;
import io.actd.protocol.ExtensionApi;
import io.actd.protocol.api.Member;
import io.actd.protocol.join.ClusterIncarnation;
import io.actd.protocol.join.ClusterInfoRequest;
import io.actd.protocol.join.ClusterInfoResponse;
import io.actd.protocol.join.JoinRejection;
import io.actd.protocol.join.JoinRequest;
import io.actd.protocol.join.ProcessFlags;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * How processes become members of a cluster. With {@link ManualMode}, an operator adds them, as in etcd. An extension
 * can supply another mode, in which they join by themselves. A mode is immutable, and creates the rules for each start
 * of a process.
 */
@ExtensionApi
public interface MembershipMode {
    /** Handles the requests of processes that ask to be added to the cluster. It must not block. */
    @FunctionalInterface
    interface JoinHandler {
        /**
         * Returns why the request is rejected, or null. The sender repeats its request until the cluster lists its
         * disk.
         *
         * @param member the member of this process, which has caught up
         */
        @Nullable
        JoinRejection onRequest(JoinRequest request, MemberApi member);
    }

    /**
     * Returns the members that bootstrap the cluster, with their IDs and names. If they have no peer URLs, each of them
     * reports its own in {@link #processFlags}.
     */
    List<Member> initialMembers();

    /** Returns the ID of an initial member, from the texts that tell it from the others and the cluster's token. */
    static long initialMemberId(List<String> identity, String token) {
        return MemberIds.initial(identity, token);
    }

    /** Returns the rules for a process that has no usable WAL. */
    JoinRules joinRules(StartContext context, Joiner joiner);

    /** Returns the rules for a process that has this member ID. */
    RunningRules runningRules(StartContext context, long memberId);

    /** Returns the flags that this process reports to the others, or null if it reports none. */
    default @Nullable ProcessFlags processFlags() {
        return null;
    }

    /** Returns the handler for a process that starts now. By default, requests to join are ignored. */
    default JoinHandler joinHandler(Clock clock, Duration electionTimeout) {
        return (request, member) -> null;
    }

    /** A process without a usable WAL, as its {@link JoinRules} see it. */
    interface Joiner {
        /** Returns the ID of its disk. */
        long diskId();

        /** Returns null on a first start; otherwise the incarnation that it has belonged to, or 0 for any. */
        @Nullable
        Long formerIncarnationId();

        /** Returns the ID of the incarnation that its disk records; 0 if there is none. */
        long recordedIncarnationId();

        /** Durably records that this incarnation exists, so that the disk never bootstraps another. */
        void recordIncarnation(ClusterIncarnation incarnation);

        /**
         * Returns whether it is an initial member, and all disks known so far are initial disks of the recorded
         * incarnation.
         */
        boolean resumesBootstrap();

        /**
         * Returns whether the responses of the peers allow it to join this incarnation now, or to register its disk
         * there.
         */
        boolean mayJoin(long incarnationId, boolean hasLeader);

        /** Describes each incarnation that a peer has reported, for the operator. */
        List<String> peerIncarnations();
    }

    /** The decisions of a {@link Joiner} that depend on its {@link MembershipMode}. Texts are for the operator. */
    interface JoinRules {
        /**
         * Returns why the responding process does not belong to the cluster that the flags describe, or null if it may.
         */
        @Nullable
        String whyForeign(String address, ClusterInfoResponse response);

        /** Returns the ID of the responder's incarnation if that competes for this process, and otherwise 0. */
        long incarnationId(String address, ClusterInfoResponse response);

        /**
         * Returns the next request to this address, which asks to register the disk once the incarnation to join is
         * certain.
         */
        ClusterInfoRequest.Builder request(String address);

        /** Handles the request of another process. */
        default void onRequest(ClusterInfoRequest request) {}

        /** Handles a response that is not foreign. */
        default void onResponse(ClusterInfoResponse response) {}

        /**
         * Returns the member as which this process may start after that response without registering its disk, or null.
         */
        default @Nullable StartMember memberToStart(ClusterInfoResponse response) {
            return null;
        }

        /** Stops the start if the responses so far show that it cannot succeed. */
        void checkRejected();

        /** Returns whether this process must never bootstrap, because it knows that its cluster exists. */
        boolean knowsCluster();

        /** Returns why the processes with these responses must not bootstrap together with this one, or null. */
        default @Nullable String bootstrapConflict(Map<String, ClusterInfoResponse> responses) {
            return null;
        }

        /** Returns what has to happen before this process may confirm a bootstrap, or null. */
        default @Nullable String bootstrapDelay() {
            return null;
        }

        /** Returns why the cluster does not accept this process yet, or null if that is not known. */
        @Nullable
        String waitReason();
    }

    /**
     * The decisions of a {@link Running} process that depend on its {@link MembershipMode}. Texts are for the operator.
     */
    interface RunningRules {
        /**
         * Returns whether a member keeps asking its addresses while the cluster is healthy, because an empty process
         * may start at any.
         */
        boolean watchesAddresses();

        /** Returns whether this member stops after a response that says it was removed. */
        boolean believesRemoval(LocalMember member, String address, ClusterInfoResponse response);

        /** Returns whether that response shows that the cluster has given this member's place to another disk. */
        default boolean isReplaced(LocalMember member, ClusterInfoResponse response) {
            return false;
        }

        /** Returns what the response of a process outside this incarnation proves about a duplicate bootstrap. */
        Evidence evidence(
                DuplicateBootstrapDetector detector, LocalMember member, String address, ClusterInfoResponse response);

        /** Returns what the operator must do if no peer reaches this member, as a clause in the imperative. */
        String urlAdvice();

        /**
         * Returns the change that records the peer URLs of this member, if one is to be proposed now; otherwise null.
         */
        default @Nullable MemberChange urlChange(LocalMember member) {
            return null;
        }

        /** Returns whether an advertised URL cannot be recorded until a peer has dialed it. */
        default boolean hasUnreachedUrl(LocalMember member) {
            return false;
        }

        /**
         * Returns whether an advertised URL cannot be recorded until another member has reported that it no longer has
         * it.
         */
        default boolean awaitsUrlOfPeer(LocalMember member) {
            return false;
        }

        /** Returns why an advertised URL is not recorded, or null if there is no such reason. */
        default @Nullable String urlProblem(LocalMember member) {
            return null;
        }
    }

    /**
     * What the {@link StartProtocol} knows about the member of its own process at one moment.
     *
     * @param cluster the applied membership
     * @param leader 0 if the member knows none
     * @param connected the peers that it hears from
     * @param caughtUp whether it has applied everything that was committed before it started
     * @param awaitsVote whether it is a replica that the leader is going to promote, because the cluster has too few
     *     voters
     * @param hasWrites whether it has applied a write of a client, or has had data that it discarded to copy it again
     */
    record LocalMember(
            ClusterDescription cluster,
            Set<Long> voters,
            long leader,
            Set<Long> connected,
            boolean caughtUp,
            boolean awaitsVote,
            boolean hasWrites) {
        /** Returns whether the responder belongs to the same cluster incarnation. */
        public boolean isPeer(ClusterInfoResponse response) {
            return response.hasIncarnation()
                    && response.getIncarnation().getId()
                            == cluster.incarnation().id();
        }

        static LocalMember of(MemberApi member) {
            boolean caughtUp = member.serviceStatus().caughtUp();
            var state = member.state();
            var cluster = ClusterInfoService.cluster(member);
            var voters = state.membership().voters();
            return new LocalMember(
                    cluster,
                    voters,
                    member.status().leader(),
                    cluster.members().stream()
                            .map(Member::getID)
                            .filter(member.connections()::isConnected)
                            .collect(Collectors.toSet()),
                    caughtUp,
                    member.isReplica() && state.members().rules().promotes(member.memberId()),
                    cluster.incarnation().isReset()
                            || state.store().revision() > 1
                            || !state.auth().userNames().isEmpty()
                            || !state.auth().roleNames().isEmpty()
                            || state.leases().count() > 0);
        }
    }
}
