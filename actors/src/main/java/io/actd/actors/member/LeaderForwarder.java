package io.actd.actors.member;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.actd.actors.api.ResponseCallback;
import io.actd.actors.lease.LeaseListings;
import io.actd.actors.lease.Lessor;
import io.actd.actors.peer.PeerMessage.LeaderAnswer;
import io.actd.actors.peer.PeerMessage.LeaderQuestion;
import io.actd.actors.peer.PeerMessage.LeaderQuestionKind;
import io.actd.actors.peer.PeerTransport;
import io.actd.persistence.environment.Clock;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.protocol.api.LeaseTimeToLiveResponse;
import io.actd.protocol.api.MemberListResponse;
import io.actd.protocol.api.MemberPromoteRequest;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.PreRestart;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Sends requests to the leader that only the leader can answer and the log can not carry: keep-alives, lease questions and
 * promotions (spec L-13, L-16, M-10). If this member leads, it answers them here, those of other members too. Callers need not
 * know the leader: a member that is asked but does not lead says so, and the question goes on to the next leader.
 *
 * <p>Senders: the member's door sends {@link Ask}, {@link PeerMessageRouter} sends {@link Asked} and {@link Answered}, the guardian
 * sends {@link LeaderChanged}.
 *
 * <p>Limits: open questions, beyond which the answer is {@link EtcdError#TOO_MANY_REQUESTS}; each waits for T at the longest.
 *
 * <p>On failure: restarted; open questions are refused.
 */
final class LeaderForwarder extends AbstractMatchingBehavior<LeaderForwarder.Command> {
    sealed interface Command {}

    /**
     * Answered as the API says, with a header of this member.
     *
     * @param request a LeaseKeepAliveRequest, LeaseTimeToLiveRequest or MemberPromoteRequest
     */
    record Ask(Message request, ResponseCallback reply) implements Command {
        /** Without the keys of a lease, which may be many: this member has them too. */
        private Message forwarded() {
            return request instanceof LeaseTimeToLiveRequest asked
                    ? asked.toBuilder().clearKeys().build()
                    : request;
        }

        private boolean wantsKeys() {
            return request instanceof LeaseTimeToLiveRequest asked && asked.getKeys();
        }

        private LeaderQuestionKind kind() {
            return switch (request) {
                case LeaseKeepAliveRequest keepAlive -> LeaderQuestionKind.KEEP_ALIVE;
                case LeaseTimeToLiveRequest timeToLive -> LeaderQuestionKind.TIME_TO_LIVE;
                case MemberPromoteRequest promote -> LeaderQuestionKind.PROMOTE;
                default -> throw new IllegalArgumentException(request.toString());
            };
        }
    }

    /** A question of another member, which takes this one for the leader. */
    record Asked(LeaderQuestion question) implements Command {}

    /** The answer of another member. */
    record Answered(LeaderAnswer answer) implements Command {}

    /** Another member leads, or none. */
    enum LeaderChanged implements Command {
        INSTANCE
    }

    /** This member took itself for the leader, but could not answer as one. */
    private record Unanswered(Open question) implements Command {}

    private enum Tick implements Command {
        INSTANCE
    }

    private static final int MAX_OPEN = 10_000;

    /** A question on its way. */
    private static final class Open {
        final Ask ask;
        final long askedNanos;
        /** Store revision before anything was tried (spec H-2). */
        final long headerRevision;

        long sentTo;
        long sentNanos;

        Open(Ask ask, long askedNanos, long headerRevision) {
            this.ask = ask;
            this.askedNanos = askedNanos;
            this.headerRevision = headerRevision;
        }
    }

    private final ActorRef<Command> self;
    private final MemberFacade member;
    private final ActorRef<Lessor.Command> lessor;
    private final LeaseListings listings;
    private final PeerTransport peers;
    private final Clock clock;
    private final long patienceNanos;
    private final long requestTimeoutNanos;
    private final Map<Long, Open> open = new HashMap<>();
    private long lastQuestionId;

    private LeaderForwarder(
            ActorContext<Command> context,
            TimerScheduler<Command> timers,
            MemberFacade member,
            ActorRef<Lessor.Command> lessor,
            PeerTransport peers,
            MemberConfig config,
            Clock clock) {
        super(context);
        this.self = context.getSelf();
        this.member = member;
        this.lessor = lessor;
        this.listings = new LeaseListings(member);
        this.peers = peers;
        this.clock = clock;
        this.patienceNanos = config.electionTimeout().toNanos();
        this.requestTimeoutNanos = config.requestTimeout().toNanos();
        // Begins with a new id, so that a late answer to the process before this one matches no question.
        this.lastQuestionId = member.nextRequestId();
        timers.startTimerWithFixedDelay(Tick.INSTANCE, tick(config));
    }

    static Behavior<Command> create(
            MemberFacade member,
            ActorRef<Lessor.Command> lessor,
            PeerTransport peers,
            MemberConfig config,
            Clock clock) {
        return Behaviors.setup(context -> Behaviors.withTimers(
                timers -> new LeaderForwarder(context, timers, member, lessor, peers, config, clock)));
    }

    private static Duration tick(MemberConfig config) {
        return config.electionTimeout().dividedBy(2);
    }

    @Override
    public Behavior<Command> onMessage(Command command) {
        try {
            switch (command) {
                case Ask ask -> onAsk(ask);
                case Asked asked -> onAsked(asked.question());
                case Answered answered -> onAnswered(answered.answer());
                case Unanswered unanswered -> keep(unanswered.question());
                case LeaderChanged changed -> onLeaderChanged();
                case Tick tick -> onTick();
            }
        } catch (RuntimeException e) {
            if (command instanceof Ask ask) ask.reply().complete(Outcome.failure(EtcdError.STOPPED));
            throw e;
        }
        return this;
    }

    @Override
    public Behavior<Command> onSignal(Signal signal) {
        if (signal instanceof PreRestart || signal instanceof PostStop) {
            for (var question : open.values()) question.ask.reply().complete(Outcome.failure(EtcdError.STOPPED));
            open.clear();
            return this;
        }
        return Behaviors.unhandled();
    }

    // ---- questions of this member

    private void onAsk(Ask ask) {
        if (open.size() >= MAX_OPEN) {
            ask.reply().complete(Outcome.failure(EtcdError.TOO_MANY_REQUESTS));
            return;
        }
        var question = new Open(ask, clock.nanoTime(), member.state().store().revision());
        send(keep(question), question);
    }

    /** Keeps a question until it is answered or T is over; returns its new id. */
    private long keep(Open question) {
        question.sentTo = 0;
        open.put(++lastQuestionId, question);
        return lastQuestionId;
    }

    private void send(long id, Open question) {
        long leader = member.status().leader();
        if (leader == 0) return;
        if (leader == member.memberId()) {
            open.remove(id);
            answerHere(question.ask.request(), outcome -> answeredHere(question, outcome));
            return;
        }
        question.sentTo = leader;
        question.sentNanos = clock.nanoTime();
        var request = question.ask.forwarded().toByteString();
        peers.send(new LeaderQuestion(member.memberId(), leader, id, question.ask.kind(), request));
    }

    /** Called on any thread. */
    private void answeredHere(Open question, Outcome outcome) {
        var refusal = outcome instanceof Outcome.Failure refused ? refused.error() : null;
        if (refusal != null && leadershipMoved(refusal) && question.ask.kind() != LeaderQuestionKind.PROMOTE)
            self.tell(new Unanswered(question));
        else question.ask.reply().complete(refusal == EtcdError.TIMEOUT ? tooLate() : outcome);
    }

    private Outcome tooLate() {
        return Outcome.failure(member.status().hasLeader() ? EtcdError.TIMEOUT : EtcdError.NO_LEADER);
    }

    private void onLeaderChanged() {
        long leader = member.status().leader();
        for (long id : List.copyOf(open.keySet())) {
            var question = open.get(id);
            if (question != null && question.sentTo != leader && maySend(question)) send(id, question);
        }
    }

    /** False for a promotion that was sent before: it may have been carried out, and would be refused the second time. */
    private static boolean maySend(Open question) {
        return question.sentTo == 0 || question.ask.kind() != LeaderQuestionKind.PROMOTE;
    }

    private void onAnswered(LeaderAnswer answer) {
        var question = open.get(answer.questionId());
        if (question == null) return; // answered or given up before
        if (answer.refusal() == null) {
            open.remove(answer.questionId());
            var response = response(question, answer.response());
            if (question.ask.wantsKeys() && response instanceof LeaseTimeToLiveResponse lease && lease.getTTL() >= 0)
                listings.addCommittedKeys(lease, question.ask.reply());
            else question.ask.reply().complete(Outcome.success(response));
        } else if (leadershipMoved(answer.refusal())) {
            if (answer.from() != question.sentTo) return; // late: another leader was asked meanwhile
            question.sentTo = 0; // asked again with the next tick, or once another leader is known
        } else {
            open.remove(answer.questionId());
            question.ask.reply().complete(Outcome.failure(answer.refusal()));
        }
    }

    private static boolean leadershipMoved(EtcdError refusal) {
        return switch (refusal) {
            case NOT_LEADER, NO_LEADER, LEADER_CHANGED, NOT_PRIMARY_LESSOR, STOPPED -> true;
            default -> false;
        };
    }

    private void onTick() {
        long now = clock.nanoTime();
        for (long id : List.copyOf(open.keySet())) {
            var question = open.get(id);
            if (question == null) continue;
            if (now - question.askedNanos > requestTimeoutNanos) {
                open.remove(id);
                question.ask.reply().complete(tooLate());
            } else if (question.sentTo == 0 || (now - question.sentNanos >= patienceNanos && maySend(question))) {
                send(id, question);
            }
        }
    }

    /** The leader's answer, under a header of this member, which answers the client (spec H-1). */
    private Message response(Open question, ByteString encoded) {
        try {
            return switch (question.ask.kind()) {
                case KEEP_ALIVE ->
                    LeaseKeepAliveResponse.parseFrom(encoded).toBuilder()
                            .setHeader(member.header(question.headerRevision))
                            .build();
                case TIME_TO_LIVE ->
                    LeaseTimeToLiveResponse.parseFrom(encoded).toBuilder()
                            .setHeader(member.header(member.state().store().revision()))
                            .build();
                case PROMOTE ->
                    MemberListResponse.parseFrom(encoded).toBuilder()
                            .setHeader(member.header(0))
                            .build();
            };
        } catch (InvalidProtocolBufferException e) {
            throw unreadable(question.ask.kind(), e);
        }
    }

    // ---- questions of others

    private void onAsked(LeaderQuestion question) {
        if (!member.status().isLeader()) {
            answer(question, Outcome.failure(EtcdError.NOT_LEADER));
            return;
        }
        answerHere(request(question), outcome -> answer(question, outcome));
    }

    private static Message request(LeaderQuestion question) {
        try {
            return switch (question.kind()) {
                case KEEP_ALIVE -> LeaseKeepAliveRequest.parseFrom(question.request());
                case TIME_TO_LIVE -> LeaseTimeToLiveRequest.parseFrom(question.request());
                case PROMOTE -> MemberPromoteRequest.parseFrom(question.request());
            };
        } catch (InvalidProtocolBufferException e) {
            throw unreadable(question.kind(), e);
        }
    }

    private void answer(LeaderQuestion question, Outcome outcome) {
        peers.send(
                switch (outcome) {
                    case Outcome.Success ok -> answer(question, ok.response().toByteString());
                    case Outcome.Failure refused ->
                        new LeaderAnswer(
                                member.memberId(),
                                question.from(),
                                question.questionId(),
                                ByteString.EMPTY,
                                refused.error());
                });
    }

    private LeaderAnswer answer(LeaderQuestion question, ByteString response) {
        return new LeaderAnswer(member.memberId(), question.from(), question.questionId(), response, null);
    }

    private void answerHere(Message request, ResponseCallback reply) {
        switch (request) {
            case LeaseKeepAliveRequest keepAlive -> lessor.tell(new Lessor.KeepAlive(keepAlive.getID(), reply));
            case LeaseTimeToLiveRequest asked ->
                lessor.tell(new Lessor.TimeToLive(asked.getID(), asked.getKeys(), reply));
            case MemberPromoteRequest promote -> member.promote(promote.getID(), reply);
            default -> throw new IllegalArgumentException(request.toString());
        }
    }

    private static IllegalStateException unreadable(LeaderQuestionKind kind, InvalidProtocolBufferException e) {
        return new IllegalStateException("unreadable: " + kind, e);
    }
}
