package io.actd.actors.forwarding;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.actd.actors.api.MemberChange;
import io.actd.actors.api.MemberCounter;
import io.actd.actors.api.MemberEvent.TransferReason;
import io.actd.actors.api.MemberMetrics;
import io.actd.actors.api.ReadTask.Origin;
import io.actd.actors.api.ResponseCallback;
import io.actd.actors.lease.Lessor;
import io.actd.actors.member.MemberApi;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.peer.PeerTransport;
import io.actd.actors.supervision.AbstractTimerBehavior;
import io.actd.persistence.environment.Clock;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.protocol.api.LeaseTimeToLiveResponse;
import io.actd.protocol.api.MemberListResponse;
import io.actd.protocol.api.MemberPromoteRequest;
import io.actd.protocol.api.MoveLeaderRequest;
import io.actd.protocol.api.MoveLeaderResponse;
import io.actd.protocol.peer.PeerProto.Envelope;
import io.actd.protocol.peer.PeerProto.LeaderBatch;
import io.actd.protocol.peer.PeerProto.LeaderRequest;
import io.actd.protocol.peer.PeerProto.LeaderResponse;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.PreRestart;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Forwards the requests that only the leader can serve and that bypass the log: keep-alives, TTL queries, learner
 * promotions (spec L-13, L-16, M-10) and leadership transfers. On the leader it serves them locally, including those of
 * peers. Callers need not know the leader: a member that is not the leader rejects the request, which is then sent to
 * the next leader.
 *
 * <p>It tracks the requests itself, and not in {@code PeerQueries}, because a request belongs to no single peer. It
 * waits while there is no leader, and moves on when the leader changes. An abandoned request is not sent.
 *
 * <p>Senders: {@code MemberFacade} sends {@link Forward}, {@code PeerMessageRouter} sends {@link FromPeer}, and the
 * guardian sends {@link LeaderChanged}.
 *
 * <p>Limits: the senders bound their requests, for each client. Each waits for at most the request timeout.
 *
 * <p>On failure: restarted; pending requests fail.
 */
public final class LeaderForwarder extends AbstractTimerBehavior<LeaderForwarder.Command> {
    /** Messages to this actor. */
    public sealed interface Command {}

    /**
     * A local client's request. The response carries this member's header.
     *
     * @param request a LeaseKeepAliveRequest, LeaseTimeToLiveRequest, MemberPromoteRequest or MoveLeaderRequest
     */
    public record Forward(Message request, ResponseCallback reply) implements Command {

        private boolean isClusterChange() {
            return request instanceof MemberPromoteRequest || request instanceof MoveLeaderRequest;
        }

        private LeaderRequest toLeaderRequest(long id, long term) {
            var out = LeaderRequest.newBuilder().setId(id).setTerm(term);
            switch (request) {
                case LeaseKeepAliveRequest keepAlive -> out.setLeaseKeepAlive(keepAlive);
                case LeaseTimeToLiveRequest timeToLive -> out.setLeaseTimeToLive(timeToLive);
                case MoveLeaderRequest move -> out.setMoveLeader(move);
                default -> out.setMemberPromote((MemberPromoteRequest) request);
            }
            return out.build();
        }
    }

    /** A peer has sent a batch of requests and responses. */
    public record FromPeer(long peer, Envelope envelope) implements Command {}

    /** The leader has changed, or there is none. */
    public record LeaderChanged() implements Command {}

    /** This member tried to serve the request locally, but was no longer the leader. */
    private record Retry(PendingRequest request) implements Command {}

    /** The request of a peer has been served. */
    private record Respond(long peer, long id, Outcome outcome) implements Command {}

    /** Follows the messages that were in the mailbox when a batch began. */
    private record Flush() implements Command {}

    private record Tick() implements Command {}

    /**
     * What the forwarder uses of its member.
     *
     * @param proposeChange checks and proposes a change on this member, without forwarding it
     */
    public record Dependencies(
            MemberApi member,
            BiConsumer<MemberChange, ResponseCallback> proposeChange,
            ActorRef<Lessor.Command> lessor,
            PeerTransport peers,
            MemberConfig config,
            Clock clock,
            MemberMetrics metrics) {}

    /** A batch of this size is small enough to be exempt from the byte limit of a busy channel. */
    private static final int MAX_BATCH = 48;

    /** A request that awaits its response. */
    private static final class PendingRequest {
        final Forward forward;
        final long receivedNanos;
        /** Store revision before the first attempt (spec H-2). */
        final long headerRevision;

        long sentTo;
        long sentNanos;

        PendingRequest(Forward forward, long receivedNanos, long headerRevision) {
            this.forward = forward;
            this.receivedNanos = receivedNanos;
            this.headerRevision = headerRevision;
        }
    }

    private final ActorRef<Command> self = getContext().getSelf();
    private final MemberApi member;
    private final Dependencies dependencies;
    private final Clock clock;
    private final long resendNanos;

    private final Map<Long, PendingRequest> pending = new HashMap<>();
    private final Map<Long, LeaderBatch.Builder> batches = new TreeMap<>();
    private long lastRequestId;

    private LeaderForwarder(ActorContext<Command> context, TimerScheduler<Command> timers, Dependencies dependencies) {
        super(context, timers);
        this.dependencies = dependencies;
        this.member = dependencies.member();
        this.clock = dependencies.clock();
        this.resendNanos = dependencies.config().electionTimeout().toNanos();
        // Starts from a fresh ID, so that a late response to the previous process matches no request.
        this.lastRequestId = member.nextRequestId();
    }

    /** Creates the behavior, which should be restarted on failure. */
    public static Behavior<Command> create(Dependencies dependencies) {
        return setup((context, timers) -> new LeaderForwarder(context, timers, dependencies));
    }

    @Override
    public Behavior<Command> onMessage(Command command) {
        try {
            switch (command) {
                case Forward forward -> onForward(forward);
                case FromPeer(long peer, var envelope) -> onPeerMessage(peer, envelope);
                case Retry retry -> onRetry(retry.request());
                case LeaderChanged changed -> onLeaderChanged();
                case Respond(long peer, long id, var outcome) -> onRespond(peer, id, outcome);
                case Flush flush -> flush();
                case Tick tick -> onTick();
            }
        } catch (RuntimeException e) {
            if (command instanceof Forward forward) forward.reply().complete(Outcome.failure(EtcdError.STOPPED));
            throw e;
        }
        return this;
    }

    @Override
    public Behavior<Command> onSignal(Signal signal) {
        if (signal instanceof PreRestart || signal instanceof PostStop) {
            for (var call : pending.values()) call.forward.reply().complete(Outcome.failure(EtcdError.STOPPED));
            pending.clear();
            return this;
        }
        return Behaviors.unhandled();
    }

    // ---- batches

    /** Returns the batch for this peer, with room for one more request or response. */
    private LeaderBatch.Builder batchFor(long peer) {
        if (batches.isEmpty()) self.tell(new Flush());
        var batch = batches.computeIfAbsent(peer, id -> LeaderBatch.newBuilder());
        if (batch.getRequestsCount() + batch.getResponsesCount() < MAX_BATCH) return batch;
        sendBatch(peer, batch);
        return batch.clear();
    }

    private void flush() {
        batches.forEach(this::sendBatch);
        batches.clear();
    }

    private void sendBatch(long peer, LeaderBatch.Builder batch) {
        var envelope = Envelope.newBuilder().setLeaderBatch(batch);
        dependencies.peers().send(new PeerMessage.Protobuf(member.memberId(), peer, envelope));
    }

    private void onPeerMessage(long peer, Envelope in) {
        for (var request : in.getLeaderBatch().getRequestsList()) onPeerRequest(peer, request);
        for (var response : in.getLeaderBatch().getResponsesList()) onPeerResponse(peer, response);
    }

    // ---- local requests

    private void onForward(Forward forward) {

        var call = new PendingRequest(
                forward, clock.nanoTime(), member.state().store().revision());
        send(register(call), call);
    }

    /**
     * Sends the request to the next leader, if that is known. If this member still leads, the request waits for the
     * next tick.
     */
    private void onRetry(PendingRequest call) {
        long id = register(call);
        if (member.status().leader() != member.memberId()) send(id, call);
    }

    /** Tracks a request until it gets a response or times out; returns its new ID. */
    private long register(PendingRequest call) {
        call.sentTo = 0;
        pending.put(++lastRequestId, call);
        if (!timers.isTimerActive(new Tick())) {
            timers.startTimerWithFixedDelay(new Tick(), Duration.ofNanos(resendNanos / 2));
        }
        return lastRequestId;
    }

    private void send(long id, PendingRequest call) {
        long leader = member.status().leader();
        var reply = call.forward.reply();
        if (reply.isAbandoned()) {
            pending.remove(id);
            reply.complete(Outcome.failure(EtcdError.CANCELED));
            return;
        }
        if (leader == 0) return;
        var request = call.forward.toLeaderRequest(id, member.status().term());
        if (leader == member.memberId()) {
            pending.remove(id);
            serveLocally(
                    request,
                    Origin.LOCAL,
                    ResponseCallback.of(reply::isAbandoned, outcome -> onLocalOutcome(call, outcome)));
            return;
        }
        call.sentTo = leader;
        call.sentNanos = clock.nanoTime();

        batchFor(leader).addRequests(request);
    }

    /** Completes or retries a request that this member has served. Called on any thread. */
    private void onLocalOutcome(PendingRequest call, Outcome outcome) {
        var error = outcome instanceof Outcome.Failure failure ? failure.error() : null;
        if (error != null && isRetried(call, error) && !call.forward.isClusterChange()) self.tell(new Retry(call));
        else call.forward.reply().complete(error == EtcdError.TIMEOUT ? timeoutError() : outcome);
    }

    private Outcome timeoutError() {
        return Outcome.failure(member.status().hasLeader() ? EtcdError.TIMEOUT : EtcdError.NO_LEADER);
    }

    private void onLeaderChanged() {
        long leader = member.status().leader();
        new HashMap<>(pending).forEach((id, call) -> {
            if (call.sentTo != leader && maySend(call)) send(id, call);
        });
    }

    /**
     * Returns false for a cluster change that was already sent. A second promotion would be rejected if the first
     * succeeded, and a second transfer to a voter that does not respond would pause writes again.
     */
    private static boolean maySend(PendingRequest call) {
        return call.sentTo == 0 || !call.forward.isClusterChange();
    }

    private void onPeerResponse(long peer, LeaderResponse response) {
        var call = pending.get(response.getId());
        if (call == null) return; // already completed or timed out
        var error = response.hasError() ? EtcdError.of(response.getError()) : null;
        if (error == null || !isRetried(call, error)) {
            var outcome = error == null
                    ? Outcome.success(decodeResponse(call, response.getResponse()))
                    : Outcome.failure(error);
            pending.remove(response.getId());
            call.forward.reply().complete(outcome);
        } else if (peer == call.sentTo) { // otherwise it has since been sent to another leader
            call.sentTo = 0; // resent at the next tick, or once another leader is known
        }
    }

    /**
     * Returns true if the leadership has moved. A request about a lease also waits for a leader that other clients keep
     * busy.
     */
    private static boolean isRetried(PendingRequest call, EtcdError error) {
        return switch (error) {
            case NOT_LEADER, NO_LEADER, LEADER_CHANGED, NOT_PRIMARY_LESSOR, STOPPED -> true;
            case TOO_MANY_REQUESTS -> !call.forward.isClusterChange();
            default -> false;
        };
    }

    private void onTick() {
        if (pending.isEmpty()) timers.cancel(new Tick());
        long now = clock.nanoTime();
        new HashMap<>(pending).forEach((id, call) -> {
            if (now - call.receivedNanos
                    > dependencies.config().requestTimeout().toNanos()) {
                pending.remove(id);
                call.forward.reply().complete(timeoutError());
            } else if (call.sentTo == 0 || (now - call.sentNanos >= resendNanos && maySend(call))) {
                send(id, call);
            }
        });
    }

    /** Decodes the leader's response and replaces its header with this member's (spec H-1). */
    private Message decodeResponse(PendingRequest call, ByteString encoded) {
        try {
            return switch (call.forward.request()) {
                case LeaseKeepAliveRequest keepAlive ->
                    LeaseKeepAliveResponse.parseFrom(encoded).toBuilder()
                            .setHeader(member.header(call.headerRevision))
                            .build();
                case LeaseTimeToLiveRequest timeToLive ->
                    LeaseTimeToLiveResponse.parseFrom(encoded).toBuilder()
                            .setHeader(member.header(member.state().store().revision()))
                            .build();
                case MoveLeaderRequest move -> MoveLeaderResponse.parseFrom(encoded);
                default ->
                    MemberListResponse.parseFrom(encoded).toBuilder()
                            .setHeader(member.header(0))
                            .build();
            };
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("malformed response from the leader", e);
        }
    }

    // ---- requests from peers

    private void onPeerRequest(long peer, LeaderRequest request) {
        ResponseCallback respond = outcome -> self.tell(new Respond(peer, request.getId(), outcome));
        if (member.status().isLeader()) serveLocally(request, new Origin(peer, request.getTerm()), respond);
        else respond.complete(Outcome.failure(EtcdError.NOT_LEADER));
    }

    private void onRespond(long peer, long id, Outcome outcome) {
        var response = LeaderResponse.newBuilder().setId(id);
        switch (outcome) {
            case Outcome.Success(var message) -> response.setResponse(message.toByteString());
            case Outcome.Failure(var error, var detail) -> response.setError(error.number());
        }
        batchFor(peer).addResponses(response);
    }

    private void serveLocally(LeaderRequest request, Origin origin, ResponseCallback callback) {
        var lessor = dependencies.lessor();
        switch (request.getRequestCase()) {
            case LEASE_KEEP_ALIVE ->
                lessor.tell(new Lessor.KeepAlive(request.getLeaseKeepAlive().getID(), origin, callback));
            case LEASE_TIME_TO_LIVE ->
                lessor.tell(new Lessor.TimeToLive(request.getLeaseTimeToLive().getID(), origin, callback));
            case MOVE_LEADER ->
                member.transferLeadership(request.getMoveLeader().getTargetID(), TransferReason.REQUESTED, callback);
            case MEMBER_PROMOTE -> promote(request.getMemberPromote().getID(), callback);
            case REQUEST_NOT_SET -> callback.complete(Outcome.failure(EtcdError.NOT_CAPABLE));
        }
    }

    /** Proposes the promotion of a learner, and counts its outcome. */
    private void promote(long learner, ResponseCallback callback) {
        var metrics = dependencies.metrics();
        var counting = ResponseCallback.of(callback::isAbandoned, outcome -> {
            switch (outcome) {
                case Outcome.Success ok -> metrics.count(MemberCounter.LEARNERS_PROMOTED, 1);
                case Outcome.Failure failure ->
                    metrics.learnerNotPromoted(failure.error().text());
            }
            callback.complete(outcome);
        });
        dependencies.proposeChange().accept(new MemberChange.Promote(learner), counting);
    }
}
