package io.actd.actors;

import io.actd.actors.api.RaftStatus;
import io.actd.actors.applier.StoreFlusher;
import io.actd.actors.member.MemberApi;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.member.MemberDependencies;
import io.actd.actors.member.MemberRemovedException;
import io.actd.actors.member.MemberReplacedException;
import io.actd.actors.member.MembershipController;
import io.actd.persistence.wal.WalExtension;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Terminated;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;

/**
 * The guardian of one member: opens its files, starts its actors and supervises them until {@link MemberShutdown} takes
 * over. A member that was removed from its cluster exits by itself.
 *
 * <p>If a child terminates, the member exits, and the process with it: a member that cannot trust its disk or its Raft
 * state must stop, and a member that has lost an actor must not look healthy. Actors that can rebuild their state are
 * restarted instead ({@link io.actd.actors.supervision.Supervision}).
 */
public final class Member {

    /** Ticks for which a removed member keeps running, so that its peers can still learn what it has committed. */
    private static final int REMOVAL_GRACE_TICKS = 10;

    /** Messages to the guardian. */
    public sealed interface Command {}

    /** Stops the member gracefully. {@code replyTo} is notified once its files are flushed and closed. */
    public record Stop(ActorRef<Done> replyTo) implements Command {}

    /**
     * The first step of a graceful stop: a leader transfers its leadership, and the member keeps serving. {@code replyTo} is notified
     * within two election timeouts, whether or not the transfer has succeeded. Send it only to a member that is ready.
     * The actor from {@link MembershipController#beforeStop} runs first, and adds to that time.
     */
    public record PrepareStop(ActorRef<Done> replyTo) implements Command {}

    private record Opened(MemberFiles files) implements Command {}

    private record OpenFailed(Throwable reason) implements Command {}

    record RoleChanged(RaftStatus status) implements Command {}

    /** This member has published its name and client URLs to the cluster. */
    record Published() implements Command {}

    /** The initial corruption check has finished. */
    private record StoreChecked(boolean consistent) implements Command {}

    /** This member has applied its own removal. */
    record Removed() implements Command {}

    private record GracePeriodOver() implements Command {}

    /** The actor from {@link MembershipController#beforeStop} has stopped. */
    record StopAllowed(PrepareStop prepare) implements Command {}

    /** The handover that was started for a {@link PrepareStop} has ended. */
    record StopPrepared(ActorRef<Done> replyTo) implements Command {}

    /** A stopping member checks again whether its WAL has all that it has applied. */
    record CheckWal() implements Command {}

    /** The handover that was started for a {@link Stop} has ended. */
    record HandoverEnded() implements Command {}

    record FilesClosed(@Nullable Throwable failure) implements Command {}

    private final ActorContext<Command> context;
    private final TimerScheduler<Command> timers;
    private final MemberConfig config;
    private final MemberDependencies dependencies;
    private final Consumer<MemberApi> onOpened;
    private final CompletableFuture<MemberApi> ready;
    private final Executor blocking;
    private final MemberFacade facade;

    /** Stop requests that arrived while the files were being opened. */
    private final List<Stop> earlyStops = new ArrayList<>();

    private boolean removed;

    /**
     * Creates the guardian's behavior.
     *
     * @param onOpened called once, as soon as the member's applied state is loaded and it takes part in elections; it
     *     may not know a leader yet; must not block
     * @param ready completes when the member has published its attributes and may serve clients (spec MD-7), or fails
     *     with the reason why it cannot start, such as {@link MemberRemovedException}
     */
    public static Behavior<Command> create(
            MemberConfig config,
            MemberDependencies dependencies,
            Consumer<MemberApi> onOpened,
            CompletableFuture<MemberApi> ready) {
        return Behaviors.setup(context -> Behaviors.withTimers(
                timers -> new Member(context, timers, config, dependencies, onOpened, ready).opening()));
    }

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
        var dispatchers = context.getSystem().dispatchers();
        this.blocking = dispatchers.lookup(StoreFlusher.dispatcher());
        this.facade = new MemberFacade(config, dependencies, dispatchers);
    }

    // ---- starting

    private Behavior<Command> opening() {

        var opened = CompletableFuture.supplyAsync(
                () -> MemberFiles.open(config, dependencies, blocking, facade::header), blocking);
        context.pipeToSelf(opened, (result, failure) -> failure == null ? new Opened(result) : new OpenFailed(failure));
        return Behaviors.receive(Command.class)
                .onMessage(Opened.class, message -> start(message.files()))
                .onMessage(OpenFailed.class, message -> onOpenFailed(message.reason()))
                .onMessage(Stop.class, this::onEarlyStop)
                .onSignal(PostStop.class, signal -> {
                    opened.thenAccept(MemberFiles::close); // releases their locks in a JVM that keeps running
                    return Behaviors.same();
                })
                .build();
    }

    private Behavior<Command> onOpenFailed(Throwable reason) {
        ready.completeExceptionally(reason);
        for (var stop : earlyStops) stop.replyTo().tell(Done.getInstance());
        return Behaviors.stopped();
    }

    private Behavior<Command> onEarlyStop(Stop stop) {
        earlyStops.add(stop);
        return Behaviors.same();
    }

    private Behavior<Command> start(MemberFiles files) {
        WalExtension.get(context.getSystem()).register(files.wal());
        facade.open(files.state(), files.disk());
        var self = context.getSelf();
        var actors = new MemberActors(context, config, dependencies, files, facade);
        onOpened.accept(facade);
        earlyStops.forEach(self::tell);
        return running(
                actors, new MemberShutdown(context, facade, actors, files, blocking, ready, config.electionTimeout()));
    }

    // ---- running

    private Behavior<Command> running(MemberActors actors, MemberShutdown shutdown) {
        return Behaviors.receive(Command.class)
                .onMessage(RoleChanged.class, changed -> onRoleChanged(changed.status(), actors))
                .onMessageEquals(new Published(), () -> onPublished(actors))
                .onMessage(StoreChecked.class, checked -> onStoreChecked(checked.consistent(), shutdown))
                .onMessageEquals(new Removed(), () -> onRemoved(actors, shutdown))
                .onMessageEquals(new GracePeriodOver(), shutdown::stopActors)
                .onMessage(
                        PrepareStop.class,
                        prepare -> shutdown.onPrepareStop(
                                prepare, dependencies.extensions().controller()))
                .onMessage(StopAllowed.class, ended -> shutdown.handOverLeadership(ended.prepare()))
                .onMessage(StopPrepared.class, shutdown::onStopPrepared)
                .onMessage(Stop.class, shutdown::onStop)
                .onSignal(Terminated.class, shutdown::onChildTerminated)
                .onSignal(PostStop.class, shutdown::onPostStop)
                .build();
    }

    private Behavior<Command> onRoleChanged(RaftStatus status, MemberActors actors) {
        if (status.hasLeader()) {
            context.getLog()
                    .atInfo()
                    .addKeyValue("local-member-id", Long.toHexString(facade.memberId()))
                    .log("elected leader {} at term {}", Long.toHexString(status.leader()), status.term());
        }
        actors.onLeaderChanged();
        return Behaviors.same();
    }

    private Behavior<Command> onPublished(MemberActors actors) {
        var self = context.getSelf();
        if (config.corruptionChecks().beforeServing())
            actors.checkStore(consistent -> self.tell(new StoreChecked(consistent)));
        else ready.complete(facade);
        return Behaviors.same();
    }

    /** Spec OP-101. */
    private Behavior<Command> onStoreChecked(boolean consistent, MemberShutdown shutdown) {
        if (consistent) {
            ready.complete(facade);
            return Behaviors.same();
        }
        shutdown.recordFailure(new IllegalStateException("found data inconsistency with peers"));
        return shutdown.stopActors();
    }

    /** Spec OP-58. */
    private Behavior<Command> onRemoved(MemberActors actors, MemberShutdown shutdown) {
        if (removed) return Behaviors.same();
        removed = true;
        var log = context.getLog();
        if (config.reconfiguration().autoJoin()) {
            shutdown.recordRemoval(new MemberRemovedException()); // the process decides whether it joins again
        } else if (isReplaced(actors.ownPeerUrls())) {
            // Exits as failed, not as removed: the process can restart and rejoin with an empty disk.
            var reason = new MemberReplacedException();
            log.error(MemberShutdown.FATAL_ERROR, reason);
            shutdown.recordFailure(reason);
        } else {
            var reason = new MemberRemovedException();
            log.atError().addKeyValue("error", reason.getMessage()).log("server error");
            log.atWarn().addKeyValue("data-dir", config.dataDir()).log("data-dir used by this member must be removed");
            shutdown.recordRemoval(reason);
        }
        timers.startSingleTimer(new GracePeriodOver(), config.heartbeat().multipliedBy(REMOVAL_GRACE_TICKS));
        return Behaviors.same();
    }

    /** Returns whether another member has this one's peer URLs, as after this member's disk was considered lost. */
    private boolean isReplaced(List<String> peerUrls) {
        return facade.state().members().all().stream()
                .anyMatch(other -> other.getPeerURLsList().equals(peerUrls));
    }
}
