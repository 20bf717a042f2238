package io.actd.actors.member;

import com.google.common.collect.ImmutableList;
import com.google.protobuf.Message;
import io.actd.actors.api.LogMemory;
import io.actd.actors.api.MemberChange;
import io.actd.actors.api.MemberEvent.TransferReason;
import io.actd.actors.api.MemberListener;
import io.actd.actors.api.PeerConnections;
import io.actd.actors.api.ProposalApi;
import io.actd.actors.api.ReadApi;
import io.actd.actors.api.ResponseCallback;
import io.actd.actors.peer.PeerAddress;
import io.actd.actors.peer.PeerQueries;
import io.actd.actors.peer.Reachability;
import io.actd.actors.watch.WatchHub;
import io.actd.persistence.identity.DiskIdentity;
import io.actd.protocol.ExtensionApi;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.extension.MemberStatus;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.DispatcherSelector;

/** A running member, as its process sees it: its state and log, leases, watches and membership. Thread-safe. */
@ExtensionApi
public interface MemberApi extends ProposalApi, ReadApi {
    /** The dispatcher for streams, thousands of which must not delay leases or unary calls. */
    DispatcherSelector CLIENT_DISPATCHER = DispatcherSelector.fromConfig("actd.client-dispatcher");

    /** Returns the number of local commands and membership changes that are waiting to be applied. */
    int pendingProposals();

    /** Returns the identity of the disk that holds the WAL, and the cluster incarnation that the WAL belongs to. */
    DiskIdentity disk();

    /**
     * Has the leader, which may be another member, serve a request that bypasses the log. If no leader responds in
     * time, the request fails with {@code TIMEOUT}, or with {@code NO_LEADER} if none is known.
     *
     * @param request a {@code LeaseKeepAliveRequest} (spec L-10 to L-14), a {@code LeaseTimeToLiveRequest}, whose
     *     response has no keys (spec L-16), or a {@code MoveLeaderRequest}. It must have only its ID set, so that it is
     *     small whatever a client has sent
     */
    void forward(Message.Builder request, ResponseCallback callback);

    /**
     * Lists all leases in a {@code LeaseLeasesResponse} (spec L-17). It fails with {@code LEASE_LIST_TOO_LARGE} if the
     * list needs too much memory.
     */
    void leases(ResponseCallback callback);

    /**
     * Changes the membership and responds with a {@code MemberListResponse} once the change is applied locally. It may
     * be rejected by this member, by the leader, or when it is applied (spec cluster.md). It also fails after the
     * request timeout, although it may still be applied later.
     */
    void changeMembers(MemberChange change, ResponseCallback callback);

    /**
     * Transfers leadership to voter {@code to} and responds with a {@code MoveLeaderResponse} once it is the leader
     * (spec MT-12). It fails with {@code NOT_LEADER} if this member does not lead, with {@code BAD_TRANSFEREE} if
     * {@code to} is not a voter, and with {@code TIMEOUT_LEADER_TRANSFER} if Raft gives up the transfer.
     */
    void transferLeadership(long to, TransferReason reason, ResponseCallback callback);

    /** Returns the IDs of the members whose logs have this index. Only a leader knows any. */
    CompletionStage<Set<Long>> findMembersWithEntry(long index);

    /**
     * Proposes a command of the member itself, which has all permissions. Does not block.
     *
     * @param term the only term in which this member may append it, as its leader; 0 for any
     * @see #propose
     * @see #proposeInTerm
     */
    default void proposeInternal(InternalRaftRequest.Builder request, long term, ResponseCallback callback) {
        var command = internalCommand(request);
        if (term == 0) propose(command, callback);
        else proposeInTerm(term, command, callback);
    }

    /**
     * Like the other overload. The future completes on the applier's thread, or fails with a {@code RequestException}.
     */
    default CompletableFuture<Message> proposeInternal(InternalRaftRequest.Builder request, long term) {
        return ResponseCallback.ask(callback -> proposeInternal(request, term, callback), Message.class);
    }

    /** Returns the memory for all commands that this member has proposed and not yet applied. */
    default long proposalLimitBytes() {
        return memory().of(LogMemory.PROPOSALS).limitBytes();
    }

    /** Returns whether messages from this peer keep arriving. */
    default boolean isConnected(long peer) {
        return connections().isConnected(peer);
    }

    /** Returns the peers that are connected to this member. */
    PeerConnections connections();

    /** Returns what this member knows about the voters now. */
    Voters voters();

    /**
     * Asks a member, which may be this one, for its status. The stage never fails. If the member is not connected or
     * does not respond within an election timeout, the result has only {@code reachable}. It never has {@code member}.
     */
    CompletionStage<MemberStatus> statusOf(long memberId);

    /** Returns whether a member has supplied this result of {@link #statusOf} itself. */
    static boolean hasResponded(MemberStatus status) {
        return !status.getVersion().isEmpty();
    }

    /**
     * Asks all members at once, so that their applied indexes can be compared. Like {@link #statusOf}, but each result
     * has {@code member}.
     */
    default CompletionStage<List<MemberStatus>> statuses() {
        CompletionStage<ImmutableList.Builder<MemberStatus>> all =
                CompletableFuture.completedStage(ImmutableList.builder());
        for (var each : state().members().all()) {
            all = all.thenCombine(
                    statusOf(each.getID()),
                    (list, status) ->
                            list.add(status.toBuilder().setMember(each).build()));
        }
        return all.thenApply(ImmutableList.Builder::build);
    }

    /** Returns the receiver of this member's events, which passes them to the metrics and to the extensions. */
    MemberListener listener();

    /** Returns the means to ask peers about their local state. */
    PeerQueries queries();

    /** Returns Pekko Cluster's current view of the peers. */
    Reachability reachability();

    /** Makes the peer transport dial a member also at these addresses, at which that member has responded. */
    default void introduce(PeerAddress found) {}

    /** Makes this member exit if an actor terminates that is not one of its descendants. */
    default void watch(ActorRef<?> actor) {}

    /** Returns the hub, which expects a {@link WatchHub.Open} for each new Watch RPC. */
    ActorRef<WatchHub.Command> watchHub();
}
