package io.actd.actors;

import io.actd.actors.api.RaftStatus;
import io.actd.actors.api.ServiceStatus;
import io.actd.actors.api.ServiceStatus.Phase;
import io.actd.actors.applier.StoreFlusher;
import io.actd.actors.bootstrap.StartDriver;
import io.actd.actors.bootstrap.StartMode;
import io.actd.actors.bootstrap.StartProtocol;
import io.actd.actors.bootstrap.StartProtocol.Stop.Cause;
import io.actd.actors.bootstrap.StartRejectedException;
import io.actd.actors.corruption.CorruptionChecker;
import io.actd.actors.health.Measurement;
import io.actd.actors.member.MemberApi;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.member.MemberDependencies;
import io.actd.actors.member.MembershipController;
import io.actd.actors.supervision.ActorFailedException;
import io.actd.actors.supervision.Supervision;
import io.actd.persistence.wal.WalExtension;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.apache.pekko.Done;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Terminated;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The root of a member's actors, and the owner of its life cycle. It has one behavior for each {@link Phase}, and
 * publishes the {@link ServiceStatus}. Its monitors only measure, and it alone reacts to what they find; see
 * {@link MemberFitness}.
 *
 * <pre>
 *   joining → opening → catching up → serving ⇄ awaiting store
 *                            └───────────┴────────────┴──────→ stopping
 * </pre>
 *
 * A member with a WAL begins with opening. In any phase it exits if an actor terminates, because it must not look
 * healthy without one. Its owner gets the cause, and decides whether to create it again.
 */
public final class Member {
    /** Ticks for which a removed member keeps running, so that its peers can still learn what it has committed. */
    private static final int REMOVAL_GRACE_TICKS = 10;

    /** The messages of a member. */
    public sealed interface Command extends DeadLetterSuppression {}

    /** Stops the member gracefully. */
    public record Stop() implements Command {}

    /**
     * The first step of a graceful stop: a leader transfers its leadership, and the member keeps serving.
     * {@code replyTo} is notified within two election timeouts, whether or not the transfer has succeeded. The actor
     * from {@link MembershipController#beforeStop} runs first, and adds to that time.
     */
    public record PrepareStop(ActorRef<Done> replyTo) implements Command {}

    /** Passes a message from the network to the start protocol. */
    public record ToStartDriver(StartDriver.Command command) implements Command {}

    private record FromStartDriver(StartDriver.Report report) implements Command {}

    private record FilesOpened(MemberFiles files) implements Command {}

    private record OpenFailed(Throwable cause) implements Command {}

    /** This member has published its name and client URLs to the cluster. */
    record Published() implements Command {}

    /** The initial corruption check has finished. */
    private record StoreChecked(boolean consistent) implements Command {}

    record RoleChanged(RaftStatus status) implements Command {}

    /** The applier has changed the {@link ServiceStatus#storeFault}. */
    record StoreChanged() implements Command {}

    record Measured(Measurement measurement) implements Command {}

    /** The verdict on this member's fitness may have changed with time. */
    private record Tick() implements Command {}

    record AwaitsHandover(boolean waits) implements Command {}

    record Watch(ActorRef<?> actor) implements Command {}

    record Unwatch(ActorRef<?> actor) implements Command {}

    /** This member has applied its own removal. */
    record Removed() implements Command {}

    private record StopPrepared(ActorRef<Done> replyTo) implements Command {}

    private record Leave() implements Command {}

    /** Reports to the owner. */
    public sealed interface Report {}

    /** The member knows its IDs, and begins to open its files. */
    public record Opening(MemberConfig config) implements Report {}

    /** The applied state is loaded, and the member takes part in elections. It may not know a leader yet. */
    public record Opened(MemberConfig config, MemberApi api) implements Report {}

    /** The member is about to exit after a failure, so its clients should send no further call. */
    public record Failing() implements Report {}

    /** The member has a new status. */
    public record StatusChanged(ServiceStatus status) implements Report {}

    /**
     * The last report: all actors have stopped, and the files are closed.
     *
     * @param cause null if the member or its actor system was told to stop
     */
    public record Exited(@Nullable Throwable cause) implements Report {}

    private static final Logger log = LoggerFactory.getLogger(Member.class);

    private final ActorContext<Command> context;
    private final TimerScheduler<Command> timers;
    private final MemberDependencies dependencies;
    private final Consumer<Report> owner;

    /** Only this actor writes it. It lacks the fault of the store, which {@link #status()} adds. */
    private volatile ServiceStatus published = ServiceStatus.INITIAL;

    private MemberConfig config;
    private @Nullable ActorRef<StartDriver.Command> startDriver;
    private @Nullable CompletableFuture<MemberFiles> files;
    private @Nullable MemberActors running;
    private @Nullable MemberFitness fitness;
    private @Nullable Throwable exitCause;
    private boolean exitsWhenOpened;
    private boolean leavesGracefully;

    /**
     * Creates the behavior.
     *
     * @param config has the member's IDs, unless the start protocol has to find them
     * @param start null for a member that runs no start protocol, and serves as soon as it has caught up
     * @param owner lives outside this actor system; must not block
     */
    public static Behavior<Command> create(
            MemberConfig config,
            MemberDependencies dependencies,
            StartDriver.@Nullable Settings start,
            Consumer<Report> owner) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> {
            var member = new Member(context, timers, config, dependencies, owner);
            if (start != null) member.spawnStartDriver(start);
            return start == null || start.mode() instanceof StartMode.Restart ? member.opening() : member.joining();
        }));
    }

    private Member(
            ActorContext<Command> context,
            TimerScheduler<Command> timers,
            MemberConfig config,
            MemberDependencies dependencies,
            Consumer<Report> owner) {
        this.context = context;
        this.timers = timers;
        this.config = config;
        this.dependencies = dependencies;
        this.owner = owner;
    }

    // ---- phases and transitions

    private Behavior<Command> joining() {
        return enter(Phase.JOINING, command -> switch (command) {
            case FromStartDriver(StartDriver.Accepted(var as)) -> {
                var self = config.self().toBuilder().setID(as.memberId()).build();
                config = config.withIdentity(self, as.clusterId(), as.start(), as.members());
                yield opening();
            }
            default -> inAnyPhase(command);
        });
    }

    private Behavior<Command> opening() {
        var facade = openFiles();
        return enter(Phase.OPENING, command -> switch (command) {
            case FilesOpened opened when exitsWhenOpened -> exit(null);
            case FilesOpened(var opened) when skipsRelease(opened) -> awaitingUpgrade(facade, opened);
            case FilesOpened(var opened) -> catchingUp(spawnActors(facade, opened));
            case OpenFailed(var cause) -> exit(cause);
            default -> inAnyPhase(command);
        });
    }

    /** Applies no entry and casts no vote until the start protocol knows that the peers have been upgraded too. */
    private Behavior<Command> awaitingUpgrade(MemberFacade facade, MemberFiles opened) {
        Objects.requireNonNull(startDriver)
                .tell(StartDriver.Step.loadedOutdated(opened.machine().view().members()));
        return enter(Phase.OPENING, command -> switch (command) {
            case FromStartDriver(StartDriver.Upgrade()) -> catchingUp(spawnActors(facade, opened));
            default -> inAnyPhase(command);
        });
    }

    private Behavior<Command> catchingUp(MemberActors actors) {
        return enter(Phase.CATCHING_UP, command -> switch (command) {
            case Published() when config.corruptionChecks().beforeServing() -> checkStore(actors);
            case Published() -> onCaughtUp(actors);
            case StoreChecked(boolean consistent) when consistent -> onCaughtUp(actors);
            case StoreChecked differs -> exit(new IllegalStateException("found data inconsistency with peers"));
            case FromStartDriver(StartDriver.Serve()) -> serving(actors);
            default -> whileOpen(actors, command);
        });
    }

    private Behavior<Command> serving(MemberActors actors) {
        if (status().storeFault() != null) context.getSelf().tell(new StoreChanged());
        return enter(Phase.SERVING, command -> switch (command) {
            case StoreChanged() when status().storeFault() != null -> awaitingStore(actors);
            default -> whileOpen(actors, command);
        });
    }

    private Behavior<Command> awaitingStore(MemberActors actors) {
        return enter(Phase.AWAITING_STORE, command -> switch (command) {
            case StoreChanged() when status().storeFault() == null -> serving(actors);
            default -> whileOpen(actors, command);
        });
    }

    /** Runs one step of a stop as a child, and then receives {@code next}. */
    private Behavior<Command> stopping(MemberActors actors, Behavior<?> step, Command next) {
        var behavior = enter(Phase.STOPPING, command -> switch (command) {
            case Leave() -> leave();
            default -> whileOpen(actors, command);
        });
        context.watchWith(context.spawnAnonymous(step), next);
        return behavior;
    }

    private Behavior<Command> whileOpen(MemberActors actors, Command command) {
        return switch (command) {
            case PrepareStop(var replyTo)
            when status().caughtUp() -> stopping(actors, actors.shutdown().prepare(), new StopPrepared(replyTo));
            case Stop() -> stopping(actors, actors.shutdown().finish(), new Leave());
            case Removed() when exitCause == null -> onRemoved(actors);
            case FromStartDriver(StartDriver.Rejected(var stop))
            when stop.cause() == Cause.REMOVED -> exit(exitCause == null ? MemberRemoval.report(config) : exitCause);
            case RoleChanged(var raft) -> onRoleChanged(actors, raft);
            case Measured(var measurement) -> judge(measurement);
            case StoreChanged() -> judge(null);
            case Tick() -> judge(null);
            default -> inAnyPhase(command);
        };
    }

    private Behavior<Command> inAnyPhase(Command command) {
        switch (command) {
            case Stop() -> {
                return exit(null);
            }
            case FromStartDriver(StartDriver.Rejected(var stop)) -> {
                return exit(new StartRejectedException(stop));
            }
            case FromStartDriver(StartDriver.NotReady(var reason)) -> publish(now -> now.withNotReadyReason(reason));
            case AwaitsHandover(boolean waits) -> publish(now -> now.withAwaitsHandover(waits));
            case ToStartDriver(var message) when startDriver != null -> startDriver.tell(message);
            case PrepareStop(var replyTo) -> replyTo.tell(Done.getInstance());
            case StopPrepared(var replyTo) -> replyTo.tell(Done.getInstance());
            case Watch(var actor) -> context.watch(actor);
            case Unwatch(var actor) -> context.unwatch(actor);
            default -> {} // it was meant for another phase
        }
        return Behaviors.same();
    }

    // ---- actions

    private Behavior<Command> enter(Phase phase, Function<Command, Behavior<Command>> handler) {
        publish(now -> now.withPhase(phase));
        judge(null);
        return Behaviors.receive(Command.class)
                .onAnyMessage(handler::apply)
                .onSignal(Terminated.class, this::onTerminated)
                .onSignal(PostStop.class, signal -> closeFiles())
                .build();
    }

    private Behavior<Command> onTerminated(Terminated signal) {
        ActorRef<?> actor = signal.getRef();
        boolean recoverable = actor.equals(startDriver)
                || (running != null && running.recoverable().contains(actor));
        return exit(logFatal(new ActorFailedException(signal, recoverable)));
    }

    private ServiceStatus status() {
        return running == null ? published : running.facade().serviceStatus();
    }

    private void publish(UnaryOperator<ServiceStatus> change) {
        published = change.apply(published);
        owner.accept(new StatusChanged(status()));
    }

    private void spawnStartDriver(StartDriver.Settings settings) {
        var environment = dependencies.environment();
        var reports = context.messageAdapter(StartDriver.Report.class, FromStartDriver::new);
        var driver = StartDriver.create(settings, config, environment, reports);
        startDriver = context.spawn(
                Supervision.stopOnFailure(driver, environment.failpoints()),
                "start-driver",
                DispatcherSelector.blocking());
        context.watch(startDriver);
    }

    private MemberFacade openFiles() {
        owner.accept(new Opening(config));
        var facade = new MemberFacade(config, dependencies, context, () -> published);
        var blocking = context.getSystem().dispatchers().lookup(StoreFlusher.DISPATCHER);
        files = CompletableFuture.supplyAsync(
                () -> MemberFiles.open(config, dependencies, blocking, facade::header), blocking);
        context.pipeToSelf(
                files, (opened, failure) -> failure == null ? new FilesOpened(opened) : new OpenFailed(failure));
        return facade;
    }

    /** Returns whether the member has peers, and its data is from before the last release. */
    private boolean skipsRelease(MemberFiles opened) {
        if (startDriver == null || config.start() == MemberConfig.Start.FORCE_NEW_CLUSTER) return false;
        var cluster = opened.machine().view().members();
        var version = cluster.version();
        return version != null && version.isOutdated() && cluster.all().size() > 1;
    }

    private MemberActors spawnActors(MemberFacade facade, MemberFiles opened) {
        WalExtension.get(context.getSystem()).register(opened.wal());
        facade.open(opened);
        var actors = MemberSpawner.spawn(context, config, dependencies, opened, facade);
        running = actors;
        var clock = dependencies.environment().clock();
        fitness = new MemberFitness(context, config, actors, clock, found -> publish(now -> now.withFitness(found)));
        owner.accept(new Opened(config, facade));
        if (startDriver != null) startDriver.tell(new StartDriver.Opened(facade));
        return actors;
    }

    /** Has the store compared with those of the peers before the member serves (spec OP-101). */
    private Behavior<Command> checkStore(MemberActors actors) {
        var replyTo = context.messageAdapter(Boolean.class, StoreChecked::new);
        actors.corruptionChecker().tell(new CorruptionChecker.CheckBeforeServing(replyTo));
        return Behaviors.same();
    }

    private Behavior<Command> onCaughtUp(MemberActors actors) {
        publish(ServiceStatus::asCaughtUp);
        if (startDriver == null) return serving(actors);
        startDriver.tell(new StartDriver.Step(new StartProtocol.Tick()));
        return Behaviors.same();
    }

    private Behavior<Command> onRoleChanged(MemberActors actors, RaftStatus raft) {
        if (raft.hasLeader()) {
            log.atInfo()
                    .addKeyValue(
                            "local-member-id", Long.toHexString(config.self().getID()))
                    .log("elected leader {} at term {}", Long.toHexString(raft.leader()), raft.term());
        }
        actors.onLeaderChanged();
        return judge(null);
    }

    private Behavior<Command> judge(@Nullable Measurement measurement) {
        if (fitness != null && fitness.update(measurement)) timers.startSingleTimer(new Tick(), config.heartbeat());
        return Behaviors.same();
    }

    /** Begins the stop of a member that has applied its own removal. */
    private Behavior<Command> onRemoved(MemberActors actors) {
        exitCause = MemberRemoval.reportApplied(config, actors);
        return stopping(
                actors, MemberShutdown.delay(config.heartbeat().multipliedBy(REMOVAL_GRACE_TICKS)), new Leave());
    }

    static Throwable logFatal(Throwable cause) {
        log.error("stopping the member after a fatal error", cause);
        return cause;
    }

    /** Ends a graceful stop, which the peers are told about. */
    private Behavior<Command> leave() {
        leavesGracefully = true;
        return exit(null);
    }

    private Behavior<Command> exit(@Nullable Throwable cause) {
        if (cause != null) owner.accept(new Failing());
        if (exitCause == null) exitCause = cause;
        publish(now -> now.withPhase(Phase.STOPPING));
        // The opening cannot be interrupted, and holds locks that the next instance needs.
        exitsWhenOpened = files != null && !files.isDone();
        if (exitsWhenOpened) return Behaviors.same();
        if (running != null) running.facade().close();
        // Pekko would unwatch them in random order, which would make simulations unrepeatable.
        for (var child : context.getChildren()) context.unwatch(child);
        return Behaviors.stopped();
    }

    /**
     * Closes the files, and then reports {@link Exited}. All children have terminated by now, so none of them can write
     * any more. After a fatal error the files may still be opening.
     */
    private Behavior<Command> closeFiles() {
        if (running != null) running.onStopped(leavesGracefully);
        var exited = new Exited(exitCause);
        long persistedIndex = running == null ? 0 : running.facade().status().persistedIndex();
        if (files == null) {
            owner.accept(exited);
        } else {
            files.thenAccept(opened -> close(opened, persistedIndex))
                    .whenComplete((closed, failure) -> owner.accept(exited));
        }
        return Behaviors.same();
    }

    private static void close(MemberFiles opened, long persistedIndex) {
        try {
            opened.close(persistedIndex);
        } catch (RuntimeException e) {
            // Usually the same cause as the member's failure. The WAL has everything that could not be flushed.
            log.error("failed to close the store and the WAL", e);
        }
    }
}
