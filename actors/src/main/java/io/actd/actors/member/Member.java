package io.actd.actors.member;

import io.actd.actors.api.MemberMetrics;
import io.actd.actors.api.PeerConnections;
import io.actd.actors.api.RaftStatus;
import io.actd.actors.applier.PendingResponses;
import io.actd.actors.applier.StoreFlusher;
import io.actd.actors.peer.PeerNetwork;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.wal.WalExtension;
import io.actd.protocol.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.ChildFailed;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Terminated;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;

/**
 * Guardian of one member: opens its files, starts its actors, and stops them in order. A leader hands leadership over before
 * it stops. A member that was removed from its cluster ends by itself.
 *
 * <p>If a child ends, the member ends, and the process with it. A member that cannot trust its disk or its own rules must
 * stop, and a member that has lost an actor must not look healthy. Actors that can begin anew are restarted instead
 * ({@link io.actd.actors.supervision.Supervision}).
 */
public final class Member {
    /** Proposals waiting to be applied, beyond which commands are refused (spec OP-90 bounds the rest). */
    private static final int MAX_PENDING_RESPONSES = 65_536;

    /** Ticks for which a removed member waits before it ends: the others may still learn from it what was committed. */
    private static final int FAREWELL_TICKS = 10;

    /** Election timeouts without a message after which a peer counts as disconnected. */
    private static final int SILENT_ELECTIONS = 2;

    public sealed interface Command {}

    /** Refuse new work, finish what is under way, flush and close. */
    public record Stop(ActorRef<Done> replyTo) implements Command {}

    private record Opened(MemberFiles files) implements Command {}

    private record OpenFailed(Throwable reason) implements Command {}

    private record RoleChanged(RaftStatus status) implements Command {}

    private enum Published implements Command {
        INSTANCE
    }

    /** The store was compared with those of the others. */
    private record Compared(boolean consistent) implements Command {}

    /** This member applied its own removal. */
    private enum Removed implements Command {
        INSTANCE
    }

    private enum Leave implements Command {
        INSTANCE
    }

    private record HandedOver(Outcome outcome) implements Command {}

    private record Closed(@Nullable Throwable failure) implements Command {}

    private final ActorContext<Command> context;
    private final TimerScheduler<Command> timers;
    private final MemberConfig config;
    private final MemberDependencies dependencies;
    private final Consumer<MemberApi> onOpened;
    private final CompletableFuture<MemberApi> ready;
    private final PendingResponses pending;
    private final Executor blocking;
    private final MemberFacade facade;
    private @Nullable MemberFiles files;
    private final List<ActorRef<Done>> stoppers = new ArrayList<>();
    private ExitReason end = ExitReason.STOPPED;
    private boolean removed;
    private Runnable goodbye = () -> {};

    private Supplier<List<String>> ownPeerUrls = List::of;

    private Member(
            ActorContext<Command> context,
            TimerScheduler<Command> timers,
            MemberConfig config,
            MemberDependencies dependencies,
            Consumer<MemberApi> onOpened,
            CompletableFuture<MemberApi> ready) {
        this.context = context;
        this.timers = timers;
        this.config = config;
        this.dependencies = dependencies;
        this.onOpened = onOpened;
        this.ready = ready;
        this.blocking = context.getSystem().dispatchers().lookup(StoreFlusher.dispatcher());
        var environment = dependencies.environment();
        this.pending = new PendingResponses(MAX_PENDING_RESPONSES, environment.memory());
        var connections = new PeerConnections(
                environment.clock(), config.electionTimeout().multipliedBy(SILENT_ELECTIONS));
        var dispatchers = context.getSystem().dispatchers();
        this.facade = new MemberFacade(config, environment, pending, dispatchers, connections, dependencies.metrics());
    }

    /**
     * The guardian's behaviour.
     *
     * @param onOpened called once, as soon as the member's applied state is loaded and it takes part in elections; it may not
     *     know a leader yet; must not block
     * @param ready completed when the member has published itself and may serve clients (spec MD-7), or failed with the reason
     *     why it cannot start, {@link MemberRemovedException} among them
     */
    public static Behavior<Command> create(
            MemberConfig config,
            MemberDependencies dependencies,
            Consumer<MemberApi> onOpened,
            CompletableFuture<MemberApi> ready) {
        return Behaviors.setup(context -> Behaviors.withTimers(
                timers -> new Member(context, timers, config, dependencies, onOpened, ready).opening()));
    }

    /**
     * As {@link #create(MemberConfig, MemberDependencies, Consumer, CompletableFuture)}, for callers that only need the ready member.
     */
    public static Behavior<Command> create(
            MemberConfig config, MemberDependencies dependencies, CompletableFuture<MemberApi> ready) {
        return create(config, dependencies, opened -> {}, ready);
    }

    /** As {@link #create(MemberConfig, MemberDependencies, CompletableFuture)}, for a cluster of one member. */
    public static Behavior<Command> create(
            MemberConfig config, Environment environment, MemberMetrics metrics, CompletableFuture<MemberApi> ready) {
        return create(config, MemberDependencies.alone(environment, metrics), ready);
    }

    /** As {@link #create(MemberConfig, Environment, MemberMetrics, CompletableFuture)}, with other storage settings. */
    public static Behavior<Command> create(
            MemberConfig config,
            Environment environment,
            StorageSettings storage,
            MemberMetrics metrics,
            CompletableFuture<MemberApi> ready) {
        return create(config, new MemberDependencies(environment, storage, PeerNetwork.NONE, metrics), ready);
    }

    // ---- starting

    private Behavior<Command> opening() {
        var options = MemberWalOptions.of(config, dependencies, blocking);
        var opened = CompletableFuture.supplyAsync(
                () -> MemberFiles.open(
                        config,
                        dependencies.environment(),
                        dependencies.storage().engine(),
                        options,
                        facade::header),
                blocking);
        context.pipeToSelf(opened, (result, failure) -> failure == null ? new Opened(result) : new OpenFailed(failure));
        return Behaviors.receive(Command.class)
                .onMessage(Opened.class, message -> start(message.files()))
                .onMessage(OpenFailed.class, message -> giveUp(message.reason()))
                .onMessage(Stop.class, this::stopBeforeOpen)
                .onSignal(PostStop.class, signal -> {
                    opened.thenAccept(MemberFiles::close); // their locks would outlive the member in a JVM that goes on
                    return Behaviors.same();
                })
                .build();
    }

    private Behavior<Command> giveUp(Throwable reason) {
        ready.completeExceptionally(reason);
        tellStoppers();
        return Behaviors.stopped();
    }

    private Behavior<Command> stopBeforeOpen(Stop stop) {
        stoppers.add(stop.replyTo());
        return Behaviors.same();
    }

    private Behavior<Command> start(MemberFiles opened) {
        files = opened;
        WalExtension.get(context.getSystem()).register(opened.wal());
        facade.open(opened.state(), opened.disk());
        var self = context.getSelf();
        var actors = new MemberActors(context, config, dependencies, opened, facade, pending, listener(facade, self));
        goodbye = actors::announceLeaving;
        ownPeerUrls = actors::ownPeerUrls;
        onOpened.accept(facade);
        for (var stopper : stoppers) self.tell(new Stop(stopper));
        stoppers.clear();
        return running(actors);
    }

    private static MemberActors.Listener listener(MemberFacade facade, ActorRef<Command> self) {
        return new MemberActors.Listener() {
            @Override
            public void onStatus(RaftStatus status) {
                var before = facade.status();
                facade.publish(status);
                if (before.leader() != status.leader() || before.role() != status.role()) {
                    self.tell(new RoleChanged(status));
                }
            }

            @Override
            public void onPublished() {
                self.tell(Published.INSTANCE);
            }

            @Override
            public void onRemoved() {
                self.tell(Removed.INSTANCE);
            }
        };
    }

    // ---- running

    private Behavior<Command> running(MemberActors actors) {
        return Behaviors.receive(Command.class)
                .onMessage(RoleChanged.class, changed -> onRoleChanged(changed.status(), actors))
                .onMessageEquals(Published.INSTANCE, () -> onPublished(actors))
                .onMessage(Compared.class, compared -> onCompared(compared.consistent()))
                .onMessageEquals(Removed.INSTANCE, this::onRemoved)
                .onMessageEquals(Leave.INSTANCE, this::stopParts)
                .onMessage(Stop.class, this::onStop)
                .onSignal(Terminated.class, this::onTerminated)
                .onSignal(PostStop.class, this::onPostStop)
                .build();
    }

    private Behavior<Command> onRoleChanged(RaftStatus status, MemberActors actors) {
        if (status.hasLeader()) {
            context.getLog()
                    .atInfo()
                    .addKeyValue("local-member-id", hex(config.self().getID()))
                    .log("elected leader {} at term {}", hex(status.leader()), status.term());
        }
        actors.onLeaderChanged();
        return Behaviors.same();
    }

    private Behavior<Command> onPublished(MemberActors actors) {
        var self = context.getSelf();
        if (config.corruptionChecks().beforeServing())
            actors.checkStore(consistent -> self.tell(new Compared(consistent)));
        else ready.complete(facade);
        return Behaviors.same();
    }

    /** Spec OP-101. */
    private Behavior<Command> onCompared(boolean consistent) {
        if (consistent) {
            ready.complete(facade);
            return Behaviors.same();
        }
        var reason = new IllegalStateException("found data inconsistency with peers");
        end = ExitReason.FAILED;
        facade.recordFailure(reason);
        ready.completeExceptionally(reason);
        return stopParts();
    }

    // ---- ending

    /** Spec OP-58. */
    private Behavior<Command> onRemoved() {
        if (removed) return Behaviors.same();
        removed = true;
        if (isReplaced()) return onReplaced();
        end = ExitReason.REMOVED;
        var reason = new MemberRemovedException();
        context.getLog().atError().addKeyValue("error", reason.getMessage()).log("server error");
        context.getLog()
                .atWarn()
                .addKeyValue("data-dir", config.dataDir())
                .log("data-dir used by this member must be removed");
        ready.completeExceptionally(reason);
        timers.startSingleTimer(Leave.INSTANCE, config.heartbeat().multipliedBy(FAREWELL_TICKS));
        return Behaviors.same();
    }

    /** Whether another member has this one's peer URLs, because its disk was taken for lost or its place was given away. */
    private boolean isReplaced() {
        var urls = ownPeerUrls.get();
        return facade.state().members().all().stream()
                .anyMatch(other -> other.getPeerURLsList().equals(urls));
    }

    /** Ends as failed, not as removed: the process can start again and take part with an empty disk. */
    private Behavior<Command> onReplaced() {
        end = ExitReason.FAILED;
        var reason = new MemberReplacedException();
        context.getLog().error("the member can not go on", reason);
        facade.recordFailure(reason);
        ready.completeExceptionally(reason);
        timers.startSingleTimer(Leave.INSTANCE, config.heartbeat().multipliedBy(FAREWELL_TICKS));
        return Behaviors.same();
    }

    private Behavior<Command> onStop(Stop stop) {
        stoppers.add(stop.replyTo());
        return handOver();
    }

    private Behavior<Command> handOver() {
        var transferee = heir();
        if (transferee.isEmpty()) return stopParts();
        var self = context.getSelf();
        facade.transferLeadership(transferee.getAsLong(), outcome -> self.tell(new HandedOver(outcome)));
        return Behaviors.receive(Command.class)
                .onMessage(HandedOver.class, handed -> onHandedOver(handed, transferee.getAsLong()))
                .onMessage(Stop.class, this::alsoTell)
                .onSignal(Terminated.class, this::onTerminated)
                .onSignal(PostStop.class, this::onPostStop)
                .onAnyMessage(ignored -> Behaviors.same())
                .build();
    }

    /** The member that is to lead instead: the voter connected longest (spec OP-62). */
    private OptionalLong heir() {
        var others = new TreeSet<>(facade.state().membership().voters());
        others.remove(config.self().getID());
        var transferee = facade.connections().longestConnected(others);
        var log = context.getLog();
        if (others.isEmpty()) {
            log.info("skipped leadership transfer for single voting member cluster");
        } else if (!facade.status().isLeader()) {
            log.info("skipped leadership transfer; local server is not leader");
            return OptionalLong.empty();
        } else if (transferee.isEmpty()) {
            log.warn("leadership transfer failed: no other voter is connected");
        }
        return transferee;
    }

    private Behavior<Command> onHandedOver(HandedOver handed, long transferee) {
        if (handed.outcome() instanceof Outcome.Failure failure) {
            context.getLog()
                    .warn("leadership transfer failed: {}", failure.error().text());
            // That member stops, too: try another one.
            if (!facade.connections().isConnected(transferee)) return handOver();
        }
        return stopParts();
    }

    /** The actor system ends without {@link Stop}: no actor writes any more, so the applied state can be flushed. */
    private Behavior<Command> onPostStop(PostStop signal) {
        facade.close();
        try {
            if (files != null) files.close();
        } catch (RuntimeException e) {
            // Most often this fails for the same reason as the member.
            // The log has everything that could not be flushed.
            context.getLog().error("closing failed", e);
        }
        facade.ended(end);
        return Behaviors.same();
    }

    private Behavior<Command> onTerminated(Terminated signal) {
        var cause = signal instanceof ChildFailed failed ? failed.getCause() : null;
        var failure = new IllegalStateException(signal.getRef().path().name() + " ended", cause);
        context.getLog().error("the member can not go on", failure);
        facade.close();
        facade.recordFailure(failure);
        end = ExitReason.FAILED;
        ready.completeExceptionally(failure);
        // Pekko would unwatch them in random order, and no simulation could be repeated.
        for (var child : context.getChildren()) context.unwatch(child);
        return Behaviors.stopped();
    }

    private Behavior<Command> stopParts() {
        facade.close();
        for (var child : context.getChildren()) context.stop(child);
        return stopping();
    }

    /** Waits until no actor writes any more, then flushes and closes. */
    private Behavior<Command> stopping() {
        if (context.getChildren().isEmpty()) return closing();
        for (var child : context.getChildren()) context.watch(child);
        return Behaviors.receive(Command.class)
                .onSignal(Terminated.class, signal -> context.getChildren().isEmpty() ? closing() : Behaviors.same())
                .onMessage(Stop.class, this::alsoTell)
                .onAnyMessage(ignored -> Behaviors.same())
                .build();
    }

    private Behavior<Command> closing() {
        goodbye.run();
        var open = Objects.requireNonNull(files);
        context.pipeToSelf(CompletableFuture.runAsync(open::close, blocking), (done, failure) -> new Closed(failure));
        return Behaviors.receive(Command.class)
                .onMessage(Closed.class, this::onClosed)
                .onMessage(Stop.class, this::alsoTell)
                .onAnyMessage(ignored -> Behaviors.same())
                .onSignal(Terminated.class, late -> Behaviors.same())
                .build();
    }

    /** The member ends already, for another reason; the caller is told when it has. */
    private Behavior<Command> alsoTell(Stop stop) {
        stoppers.add(stop.replyTo());
        return Behaviors.same();
    }

    private Behavior<Command> onClosed(Closed closed) {
        if (closed.failure() != null) context.getLog().error("closing failed", closed.failure());
        facade.ended(end);
        tellStoppers();
        return Behaviors.stopped();
    }

    private void tellStoppers() {
        for (var stopper : stoppers) stopper.tell(Done.getInstance());
    }

    private static String hex(long id) {
        return Long.toHexString(id);
    }
}
