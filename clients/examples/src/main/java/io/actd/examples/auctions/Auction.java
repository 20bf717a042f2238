package io.actd.examples.auctions;

import java.time.Duration;
import java.time.Instant;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityContext;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.RecoveryCompleted;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.Effect;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;
import org.apache.pekko.persistence.typed.javadsl.SignalHandler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An event-sourced entity that accepts rising bids until its deadline. It must close even if nobody sends it a message,
 * so Cluster Sharding remembers it, and starts it on another node after a crash. A closed auction stops itself.
 */
final class Auction extends EventSourcedBehavior<Auction.Command, Auction.Event, Auction.State> {
    static final EntityTypeKey<Command> TYPE = EntityTypeKey.create(Command.class, "auction");

    private static final Duration TICK_INTERVAL = Duration.ofSeconds(1);
    private static final Logger LOG = LoggerFactory.getLogger(Auction.class);

    sealed interface Command {}

    record Open(Duration duration, ActorRef<StatusReply<String>> replyTo) implements Command {}

    record Bid(String bidder, long amount, ActorRef<StatusReply<String>> replyTo) implements Command {}

    private record Tick() implements Command {}

    sealed interface Event {}

    record Opened(Instant deadline) implements Event {}

    record BidPlaced(String bidder, long amount) implements Event {}

    record Closed(String winner, long price) implements Event {}

    record State(boolean open, Instant deadline, int bids, String highestBidder, long highestBid) {}

    private final EntityContext<Command> entity;
    private final ActorRef<Command> self;

    static Behavior<Command> create(EntityContext<Command> entity) {
        return Behaviors.withTimers(timers -> {
            timers.startTimerWithFixedDelay(new Tick(), TICK_INTERVAL);
            return Behaviors.setup(context -> new Auction(entity, context.getSelf()));
        });
    }

    private Auction(EntityContext<Command> entity, ActorRef<Command> self) {
        super(PersistenceId.of(TYPE.name(), entity.getEntityId()));
        this.entity = entity;
        this.self = self;
    }

    @Override
    public State emptyState() {
        return new State(false, Instant.EPOCH, 0, "nobody", 0);
    }

    @Override
    public CommandHandler<Command, Event, State> commandHandler() {
        return (state, command) -> switch (command) {
            case Open open -> onOpen(open);
            case Bid bid -> onBid(state, bid);
            case Tick tick -> onTick(state);
        };
    }

    private Effect<Event, State> onOpen(Open open) {
        return Effect()
                .persist(new Opened(Instant.now().plus(open.duration())))
                .thenReply(open.replyTo(), opened -> StatusReply.success(entity.getEntityId()));
    }

    private Effect<Event, State> onBid(State state, Bid bid) {
        if (!state.open()) return Effect().reply(bid.replyTo(), StatusReply.error("the auction is not open"));
        if (bid.amount() <= state.highestBid()) {
            return Effect().reply(bid.replyTo(), StatusReply.error("the highest bid is " + state.highestBid()));
        }
        return Effect()
                .persist(new BidPlaced(bid.bidder(), bid.amount()))
                .thenReply(bid.replyTo(), placed -> StatusReply.success("accepted"));
    }

    private Effect<Event, State> onTick(State state) {
        if (state.open() && Instant.now().isAfter(state.deadline())) {
            return Effect().persist(new Closed(state.highestBidder(), state.highestBid()));
        }
        // Cluster Sharding forgets an entity that passivates.
        if (!state.open()) entity.getShard().tell(new ClusterSharding.Passivate<>(self));
        return Effect().none();
    }

    @Override
    public EventHandler<State, Event> eventHandler() {
        return (state, event) -> switch (event) {
            case Opened opened -> new State(true, opened.deadline(), 0, state.highestBidder(), 0);
            case BidPlaced bid -> new State(true, state.deadline(), state.bids() + 1, bid.bidder(), bid.amount());
            case Closed closed -> new State(false, state.deadline(), state.bids(), closed.winner(), closed.price());
        };
    }

    @Override
    public SignalHandler<State> signalHandler() {
        return newSignalHandlerBuilder()
                .onSignal(
                        RecoveryCompleted.instance(),
                        state -> LOG.info("auction {} started with {} bids", entity.getEntityId(), state.bids()))
                .onSignal(PostStop.instance(), state -> LOG.info("auction {} stopped", entity.getEntityId()))
                .build();
    }
}
