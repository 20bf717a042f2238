package io.actd.node.server;

import com.google.common.util.concurrent.Futures;
import io.actd.actors.Member;
import io.actd.actors.api.ServiceStatus.Phase;
import io.actd.actors.bootstrap.StartMode;
import io.actd.actors.bootstrap.StartRejectedException;
import io.actd.actors.member.MemberRemovedException;
import io.actd.actors.member.MemberReplacedException;
import io.actd.actors.supervision.AbstractTimerBehavior;
import io.actd.actors.supervision.ActorFailedException;
import io.actd.actors.supervision.Supervision;
import io.actd.extensions.api.Url;
import io.actd.node.config.NodeConfig;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.SystemDisk;
import io.actd.raft.LogRollbackException;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The actor that owns a running member. Each of its incarnations has one {@link NodeInstance}. If the member has to
 * reopen its files or to join under a new ID, the actor throws, and Pekko's supervision restarts it. Stop the actor to
 * stop the member gracefully.
 *
 * <p>It blocks, and so has a thread of its own. On failure: restarted as {@code actd.supervision.reopen} and
 * {@code rejoin} say. Beyond their limits, its parent receives the exception.
 */
public final class NodeSupervisor {
    /**
     * Gives an actor a thread that no work of an application can occupy, and a mailbox that drops nothing, whatever the
     * application's default mailbox is.
     */
    public static final Props PROPS = DispatcherSelector.fromConfig("actd.supervisor-dispatcher")
            .withMailboxFromConfig("pekko.actor.mailbox.unbounded-queue-based");

    private static final DispatcherSelector LAUNCH_DISPATCHER =
            DispatcherSelector.fromConfig("actd.blocking-dispatcher");
    private static final Logger log = LoggerFactory.getLogger(NodeSupervisor.class);

    /** Reports to the parent. */
    public sealed interface Event extends DeadLetterSuppression, NoSerializationVerificationNeeded {}

    /**
     * The member has entered a phase. After a restart the phases begin anew.
     *
     * @param clientUrls empty until the client ports are open for all calls
     */
    public record PhaseChanged(Phase phase, List<String> clientUrls) implements Event {}

    /** The member is not restarted, and the actor stops. */
    public record Ended(NodeExit exit, Throwable cause) implements Event {}

    private sealed interface Command extends DeadLetterSuppression, NoSerializationVerificationNeeded {}

    private record Reported(Member.Report report) implements Command {}

    private record LaunchFailed(Throwable cause) implements Command {}

    private record CheckLeader() implements Command {}

    private record Reopen(String reason) implements Command {}

    private final Failpoints failpoints;
    private final HostProcess host;
    private final Runnable beforeServing;

    // These fields outlive the restarts of the actor.
    private NodeConfig config;
    private StartMode nextMode = new StartMode.First();
    private boolean hasServed;
    private volatile CompletableFuture<NodeInstance> serving = new CompletableFuture<>();

    /**
     * Creates a supervisor that starts nothing until {@link #spawn} is called.
     *
     * @param beforeServing runs whenever the member has opened its store, before it opens its client ports
     */
    public NodeSupervisor(NodeConfig config, Failpoints failpoints, HostProcess host, Runnable beforeServing) {
        this.config = config;
        this.failpoints = failpoints;
        this.host = host;
        this.beforeServing = beforeServing;
    }

    /** Spawns the actor as a child, and watches it. */
    public ActorRef<?> spawn(ActorContext<?> parent, ActorRef<Event> events) {
        var system = parent.getSystem();
        Behavior<Command> run =
                Behaviors.setup(context -> Behaviors.withTimers(timers -> new Run(context, timers, events)));
        var reopen = Supervision.strategy(system, "reopen").withLoggingEnabled(false);
        var rejoin = Supervision.strategy(system, "rejoin").withLoggingEnabled(false);
        var reopening = Behaviors.supervise(run).onFailure(ReopenException.class, reopen);
        var rejoining = Behaviors.supervise(reopening).onFailure(RejoinException.class, rejoin);
        var child = parent.spawn(rejoining, "node", PROPS);
        parent.watch(child);
        return child;
    }

    /** Completes when the current instance serves clients. Thread-safe. */
    CompletableFuture<NodeInstance> serving() {
        return serving;
    }

    private final class Run extends AbstractTimerBehavior<Command> {
        private final ActorRef<Event> events;
        private final StartMode mode = nextMode;
        private final Future<?> launch;
        private List<String> clientUrls = List.of();
        private @Nullable Phase phase;

        private boolean hasExited;

        // Guarded by this, which the launch holds until it has ended.
        private final Deque<Runnable> cleanups = new ArrayDeque<>();
        private @Nullable NodeInstance launched;

        Run(ActorContext<Command> context, TimerScheduler<Command> timers, ActorRef<Event> events) {
            super(context, timers);
            this.events = events;
            nextMode = new StartMode.First();
            serving = serving.isDone() ? new CompletableFuture<>() : serving;
            var self = context.getSelf();
            this.launch = Futures.submit(
                    () -> launch(self), context.getSystem().dispatchers().lookup(LAUNCH_DISPATCHER));
        }

        private synchronized void launch(ActorRef<Command> self) {
            if (hasExited) return;
            try {
                var environment = new Environment(host.clock(), new SystemDisk(), new SplittableRandom(), failpoints);
                var plan = StartPlan.of(config, mode, environment, cleanups::push);
                launched = new NodeInstance(plan, failpoints, host, cleanups::push);
                launched.start(report -> self.tell(new Reported(report)));
            } catch (Throwable e) { // Pekko also throws checked exceptions that it does not declare
                self.tell(new LaunchFailed(e));
            }
        }

        @Override
        public Behavior<Command> onMessage(Command command) {
            if (command instanceof LaunchFailed(var cause)) return onFailure(cause);
            if (command instanceof Reported(Member.Exited(var cause))) return onExited(cause);
            if (command instanceof Reopen(var reason)) return onReopen(reason);
            var instance = instance();
            try {
                switch (command) {
                    case Reported(Member.Opened opened) -> {
                        var self = getContext().getSelf();
                        instance.onOpened(opened, beforeServing, reason -> self.tell(new Reopen(reason)));
                        timers.startTimerWithFixedDelay(
                                new CheckLeader(), config.member().heartbeat());
                    }
                    case CheckLeader check -> {
                        if (!instance.checkLeader()) timers.cancel(check);
                    }
                    case Reported(Member.StatusChanged(var status))
                    when status.phase() != phase -> onPhase(status.phase(), instance);
                    default -> {}
                }
            } catch (Throwable e) {
                // A member that exits terminates its actor system, which fails these steps. Its own cause follows.
                if (instance.status().phase() != Phase.STOPPING) {
                    return end(NodeExit.FAILED, e instanceof IOException ? StartupException.because(e) : e);
                }
            }
            return this;
        }

        /** Stops the member, and restarts after its last report, which the next instance would take for its own. */
        private Behavior<Command> onReopen(String reason) {
            log.atInfo().addKeyValue("reason", reason).log("reopening the member from its files");
            release();
            return Behaviors.receiveMessage(command -> {
                // This is not a failure, so the higher limit on restarts applies.
                if (command instanceof Reported(Member.Exited last)) throw new RejoinException(reason);
                return Behaviors.same();
            });
        }

        private void onPhase(Phase next, NodeInstance instance) throws StartupException, IOException {
            phase = next;
            if (next == Phase.SERVING && !serving.isDone()) {
                if (instance.status().phase() == Phase.STOPPING) return;
                clientUrls = instance.serve();
                config = config.withoutForceNew();
                hasServed = true;
                serving.complete(instance);
            }
            events.tell(new PhaseChanged(next, clientUrls));
        }

        private Behavior<Command> onExited(@Nullable Throwable cause) {
            return switch (cause) {
                case null -> end(NodeExit.FAILED, new StartupException("the actor system has terminated"));
                case MemberRemovedException removed -> onRemoved(removed);
                case StartRejectedException rejected -> onRejected(rejected);
                case ActorFailedException failed when mayReopen(failed) -> throw reopen(failed);
                default -> onFailure(StartupException.because(cause));
            };
        }

        /**
         * Returns whether the member may be loaded from its disk again after this failure. A failure of the first start
         * would only recur. If the log of a running member conflicts, an operator should look first.
         */
        private boolean mayReopen(ActorFailedException failed) {
            return hasServed
                    && failed.allowsReopening()
                    && !StartupException.because(failed).isLogRollback();
        }

        private Behavior<Command> onRejected(StartRejectedException rejected) {
            var reason = String.valueOf(rejected.getMessage());
            return switch (rejected.kind()) {
                case REJECTED -> end(NodeExit.FAILED, new StartupException(reason));
                case REPLACED -> onFailure(StartupException.because(new MemberReplacedException()));
                case REMOVED ->
                    end(
                            mode instanceof StartMode.Rejoin ? NodeExit.REMOVED : NodeExit.FAILED,
                            new StartupException(reason));
                case SUPERSEDED -> throw rejoin("its cluster was a duplicate", List.of());
                case DISK_USED -> {
                    if (config.bootstrap().autoJoin().isPresent()) throw rejoin(reason, List.of());
                    yield onFailure(StartupException.because(new LogRollbackException(reason)));
                }
            };
        }

        /**
         * Ends a removed member, or has it join again if its membership mode allows that. A member that has not caught
         * up leaves it to the leader whether it may join again, because its own state may be old.
         */
        private Behavior<Command> onRemoved(MemberRemovedException removed) {
            var autoJoin = config.bootstrap().autoJoin();
            if (autoJoin.isEmpty()) return end(NodeExit.REMOVED, StartupException.because(removed));
            var member = Objects.requireNonNull(instance().api());
            var message = autoJoin.filter(mode -> member.serviceStatus().caughtUp())
                    .flatMap(mode -> mode.exitMessage(member, String.valueOf(removed.getMessage())));
            if (message.isPresent()) return end(NodeExit.REMOVED, new StartupException(message.get()));
            var peerUrls = member.state().members().all().stream().flatMap(each -> each.getPeerURLsList().stream());
            throw rejoin("the cluster has removed this member", peerUrls.toList());
        }

        private Behavior<Command> onFailure(Throwable cause) {
            if (mode instanceof StartMode.Rejoin
                    || serving.isDone()
                    || !(cause instanceof StartupException failure)
                    || !failure.isLogRollback()) {
                return end(NodeExit.FAILED, cause);
            }
            try {
                StartPlan.checkMayReplaceDisk(config, failure);
            } catch (StartupException withAdvice) {
                return end(NodeExit.FAILED, withAdvice);
            }
            log.atWarn()
                    .addKeyValue("reason", failure.getMessage())
                    .log("this member's disk has lost data; rejoining the cluster with an empty disk");
            throw rejoin("its disk has lost data", List.of());
        }

        private ReopenException reopen(Throwable cause) {
            log.atWarn()
                    .addKeyValue("error", StartupException.reason(cause))
                    .log("reopening the member from its files, unless it has failed too often");
            release();
            return new ReopenException(cause);
        }

        /**
         * Stops the member, and returns the exception that restarts it under a new ID.
         *
         * @param peerUrls of the members that it knew, which discovery may not find
         */
        private RejoinException rejoin(String reason, List<String> peerUrls) {
            log.atWarn().addKeyValue("reason", reason).log("rejoining the cluster under a new member ID");
            nextMode = new StartMode.Rejoin(peerUrls);
            release();
            return new RejoinException(reason);
        }

        private Behavior<Command> end(NodeExit exit, Throwable cause) {
            events.tell(new Ended(exit, cause));
            release();
            return Behaviors.stopped();
        }

        /** Returns the instance, once its member has sent a report. */
        private synchronized NodeInstance instance() {
            return Objects.requireNonNull(launched);
        }

        /** Stops the member gracefully, and releases its ports, files and memory. Idempotent. */
        private synchronized void release() {
            hasExited = true;
            launched = null;
            while (!cleanups.isEmpty()) {
                try {
                    cleanups.pop().run();
                } catch (RuntimeException | Error e) {
                    log.warn("failed to release a resource of the member", e);
                }
            }
        }

        @Override
        public Behavior<Command> onSignal(Signal signal) {
            if (hasExited) return this;
            log.atInfo()
                    .addKeyValue("name", config.name())
                    .addKeyValue("data-dir", config.dataDir())
                    .addKeyValue("advertise-peer-urls", Url.texts(config.urls().advertisedPeers()))
                    .addKeyValue(
                            "advertise-client-urls", Url.texts(config.urls().advertisedClients()))
                    .log("closing etcd server");
            launch.cancel(true);
            release();
            log.atInfo()
                    .addKeyValue("name", config.name())
                    .addKeyValue("data-dir", config.dataDir())
                    .log("closed etcd server");
            return this;
        }
    }
}
