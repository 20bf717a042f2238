package io.actd.actors.forwarding;

import com.google.common.collect.FluentIterable;
import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import io.actd.actors.api.ResponseCallback;
import io.actd.actors.api.TransferReason;
import io.actd.actors.lease.Lessor;
import io.actd.actors.member.MemberApi;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.peer.PeerMessage.LeaderRequest;
import io.actd.actors.peer.PeerMessage.LeaderResponse;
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
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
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
 * <p>Senders: {@code MemberFacade} sends {@link Forward}, {@code PeerMessageRouter} sends {@link PeerRequest} and
 * {@link PeerResponse}, and the guardian sends {@link LeaderChanged}.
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
    }

    /** A request from a peer that believes this member is the leader. */
    public record PeerRequest(LeaderRequest request) implements Command {}

    /** A peer's response to a forwarded request. */
    public record PeerResponse(LeaderResponse response) implements Command {}

    /** The leader has changed, or there is none. */
    public record LeaderChanged() implements Command {}

    /** This member tried to serve the request locally, but was no longer the leader. */
    private record Retry(PendingRequest request) implements Command {}

    /** The request of a peer has been served. */
    private record Respond(LeaderResponse response) implements Command {}

    /** Follows the messages that were in the mailbox when a batch began. */
    private record Flush() implements Command {}

    private record Tick() implements Command {}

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
    private final BiConsumer<Long, ResponseCallback> promoter;
    private final ActorRef<Lessor.Command> lessor;

    private final PeerTransport peers;
    private final Clock clock;
    private final long resendNanos;
    private final long requestTimeoutNanos;
    private final Map<Long, PendingRequest> pending = new HashMap<>();
    private final Map<Long, List<PeerMessage>> batches = new TreeMap<>();
    private long lastRequestId;

    private LeaderForwarder(
            ActorContext<Command> context,
            TimerScheduler<Command> timers,
            MemberApi member,
            BiConsumer<Long, ResponseCallback> promoter,
            ActorRef<Lessor.Command> lessor,
            PeerTransport peers,
            MemberConfig config,
            Clock clock) {
        super(context, timers);
        this.member = member;
        this.promoter = promoter;
        this.lessor = lessor;

        this.peers = peers;
        this.clock = clock;
        this.resendNanos = config.electionTimeout().toNanos();
        this.requestTimeoutNanos = config.requestTimeout().toNanos();
        // Starts from a fresh ID, so that a late response to the previous process matches no request.
        this.lastRequestId = member.nextRequestId();
    }

    /** Creates the behavior. On the leader, it calls {@code promoter} with the ID of a learner to promote. */
    public static Behavior<Command> create(
            MemberApi member,
            BiConsumer<Long, ResponseCallback> promoter,
            ActorRef<Lessor.Command> lessor,
            PeerTransport peers,
            MemberConfig config,
            Clock clock) {
        return setup((context, timers) ->
                new LeaderForwarder(context, timers, member, promoter, lessor, peers, config, clock));
    }

    @Override
    public Behavior<Command> onMessage(Command command) {
        try {
            switch (command) {
                case Forward forward -> onForward(forward);
                case PeerRequest message -> onPeerRequest(message.request());
                case PeerResponse result -> onPeerResponse(result.response());
                case Retry retry -> onRetry(retry.request());
                case LeaderChanged changed -> onLeaderChanged();
                case Respond respond -> enqueue(respond.response());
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

    private void enqueue(PeerMessage message) {
        if (batches.isEmpty()) self.tell(new Flush());
        batches.computeIfAbsent(message.to(), peer -> new ArrayList<>()).add(message);
    }

    private void flush() {
        batches.forEach((peer, messages) -> {
            for (var batch : Lists.partition(messages, MAX_BATCH))
                peers.send(batch.size() == 1 ? batch.getFirst() : combine(peer, batch));
        });
        batches.clear();
    }

    private PeerMessage combine(long peer, List<PeerMessage> batch) {
        var all = FluentIterable.from(batch);
        return new PeerMessage.LeaderBatch(
                member.memberId(),
                peer,
                all.filter(LeaderRequest.class).toList(),
                all.filter(LeaderResponse.class).toList());
    }

    // ---- local requests

    private void onForward(Forward forward) {

        var call = new PendingRequest(
                forward, clock.nanoTime(), member.state().store().revision());
        send(register(call), call);
    }

    /** The next leader may be known already. If this member still leads, the request waits for the next tick. */
    private void onRetry(PendingRequest call) {
        long id = register(call);
        if (member.status().leader() != member.memberId()) send(id, call);
    }

    /** Tracks a request until it gets a response or times out; returns its new ID. */
    private long register(PendingRequest call) {
        call.sentTo = 0;
        pending.put(++lastRequestId, call);
        if (!timers.isTimerActive(new Tick()))
            timers.startTimerWithFixedDelay(new Tick(), Duration.ofNanos(resendNanos / 2));
        return lastRequestId;
    }

    private void send(long id, PendingRequest call) {
        long leader = member.status().leader();
        if (leader == 0) return;
        if (leader == member.memberId()) {
            pending.remove(id);
            serveLocally(call.forward.request(), outcome -> onLocalOutcome(call, outcome));
            return;
        }
        call.sentTo = leader;
        call.sentNanos = clock.nanoTime();

        enqueue(new LeaderRequest(member.memberId(), leader, id, call.forward.request()));
    }

    /** Called on any thread. */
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
        for (long id : List.copyOf(pending.keySet())) {
            var call = pending.get(id);
            if (call != null && call.sentTo != leader && maySend(call)) send(id, call);
        }
    }

    /**
     * False for a cluster change that was already sent. A second promotion would be rejected if the first succeeded, and
     * a second transfer to a voter that does not respond would pause writes again.
     */
    private static boolean maySend(PendingRequest call) {
        return call.sentTo == 0 || !call.forward.isClusterChange();
    }

    private void onPeerResponse(LeaderResponse leaderResponse) {
        var call = pending.get(leaderResponse.requestId());
        if (call == null) return; // already completed or timed out
        if (leaderResponse.error() == null) {
            pending.remove(leaderResponse.requestId());
            var response = decodeResponse(call, leaderResponse.response());
            call.forward.reply().complete(Outcome.success(response));
        } else if (isRetried(call, leaderResponse.error())) {
            if (leaderResponse.from() != call.sentTo)
                return; // stale: the request has since been sent to another leader
            call.sentTo = 0; // resent at the next tick, or once another leader is known
        } else {
            pending.remove(leaderResponse.requestId());
            call.forward.reply().complete(Outcome.failure(leaderResponse.error()));
        }
    }

    /** True if the leadership has moved. A request about a lease also waits for a leader that other clients keep busy. */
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
        for (long id : List.copyOf(pending.keySet())) {
            var call = pending.get(id);
            if (call == null) continue;
            if (now - call.receivedNanos > requestTimeoutNanos) {
                pending.remove(id);
                call.forward.reply().complete(timeoutError());
            } else if (call.sentTo == 0 || (now - call.sentNanos >= resendNanos && maySend(call))) {
                send(id, call);
            }
        }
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

    private void onPeerRequest(LeaderRequest call) {
        if (!member.status().isLeader()) {
            respond(call, Outcome.failure(EtcdError.NOT_LEADER));
            return;
        }
        serveLocally(call.request(), outcome -> respond(call, outcome));
    }

    private void respond(LeaderRequest call, Outcome outcome) {
        var response = outcome instanceof Outcome.Success ok ? ok.response().toByteString() : ByteString.EMPTY;
        var error = outcome instanceof Outcome.Failure failure ? failure.error() : null;
        self.tell(new Respond(new LeaderResponse(member.memberId(), call.from(), call.requestId(), response, error)));
    }

    private void serveLocally(MessageLite request, ResponseCallback callback) {
        switch (request) {
            case LeaseKeepAliveRequest keepAlive -> lessor.tell(new Lessor.KeepAlive(keepAlive.getID(), callback));
            case LeaseTimeToLiveRequest message -> lessor.tell(new Lessor.TimeToLive(message.getID(), callback));
            case MoveLeaderRequest move ->
                member.transferLeadership(move.getTargetID(), TransferReason.REQUESTED, callback);
            case MemberPromoteRequest promote -> promoter.accept(promote.getID(), callback);
            default -> throw new IllegalArgumentException(request.getClass().getName());
        }
    }
}
