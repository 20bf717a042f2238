package io.actd.node.server;

import com.google.common.base.Throwables;
import io.actd.actors.api.ServiceStatus.Phase;
import io.actd.actors.member.MemberApi;
import io.actd.node.config.NodeConfig;
import io.actd.persistence.environment.Failpoints;
import io.actd.requests.RequestProcessor;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.ChildFailed;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Terminated;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * A running member, for callers without an actor system. It runs the {@link NodeSupervisor} in a small system of its
 * own. Thread-safe.
 */
public final class Node {
    private record Stop() {}

    private final HostProcess host;
    private final NodeSupervisor supervisor;
    private final CompletableFuture<Void> started = new CompletableFuture<>();
    private final CompletableFuture<Void> stopRequested = new CompletableFuture<>();
    private final CompletableFuture<Void> released = new CompletableFuture<>();

    /** Separate from {@link #released}, so that {@link #stop} does not wait for an application's callbacks. */
    private final CompletableFuture<Void> terminated = new CompletableFuture<>();

    private volatile List<String> clientUrls = List.of();

    private Node(NodeConfig config, Failpoints failpoints, HostProcess host) {
        this.host = host;
        this.supervisor = new NodeSupervisor(config, failpoints, host, () -> host.beforeServing(this::stop));
    }

    /**
     * Starts a member and blocks until it serves clients.
     *
     * @throws StartupException if it cannot be started, or the thread is interrupted; whatever was started is stopped
     *     again
     */
    public static Node start(NodeConfig config, Failpoints failpoints, HostProcess host) throws StartupException {
        var node = new Node(config, failpoints, host);
        ActorSystemFactory.forSupervisor(Behaviors.setup(node::guardian), host);
        try {
            node.started.get();
            return node;
        } catch (InterruptedException e) {
            node.stop();
            throw new StartupException("interrupted", e);
        } catch (ExecutionException e) {
            node.released.join();
            var cause = Objects.requireNonNull(e.getCause());
            Throwables.throwIfUnchecked(cause);
            throw StartupException.because(cause);
        }
    }

    private Behavior<Object> guardian(ActorContext<Object> context) {
        var child = supervisor.spawn(context, context.getSelf().narrow());
        context.pipeToSelf(stopRequested, (nothing, failure) -> new Stop());
        return Behaviors.receive(Object.class)
                .onMessage(NodeSupervisor.PhaseChanged.class, this::onPhaseChanged)
                .onMessage(NodeSupervisor.Ended.class, ended -> onEnded(ended.exit(), ended.cause()))
                .onMessage(Stop.class, stop -> {
                    context.stop(child);
                    return Behaviors.same();
                })
                .onSignal(Terminated.class, this::onTerminated)
                .onSignal(PostStop.class, signal -> released.isDone() ? Behaviors.same() : onFatalError())
                .build();
    }

    private Behavior<Object> onPhaseChanged(NodeSupervisor.PhaseChanged changed) {
        if (changed.phase() != Phase.SERVING) return Behaviors.same();
        clientUrls = changed.clientUrls();
        started.complete(null);
        return Behaviors.same();
    }

    private Behavior<Object> onEnded(NodeExit exit, Throwable cause) {
        if (started.isDone() || exit == NodeExit.REMOVED) host.onExit(exit, StartupException.reason(cause));
        started.completeExceptionally(cause);
        return Behaviors.same();
    }

    private Behavior<Object> onTerminated(Terminated signal) {
        if (signal instanceof ChildFailed failed) onEnded(NodeExit.FAILED, StartupException.because(failed.getCause()));
        return onReleased();
    }

    private Behavior<Object> onFatalError() {
        onEnded(NodeExit.FAILED, new StartupException("the supervisor's actor system has terminated"));
        return onReleased();
    }

    private Behavior<Object> onReleased() {
        started.completeExceptionally(StartupException.stopped());
        supervisor.serving().cancel(false);
        released.complete(null);
        terminated.complete(null);
        return Behaviors.stopped();
    }

    /** Shuts down gracefully, and blocks until everything is flushed and closed. Idempotent. */
    public void stop() {
        stopRequested.complete(null);
        released.join();
    }

    /**
     * Completes when the member has stopped, for any reason, and has released its ports and files. Callbacks may block.
     */
    public CompletionStage<Void> terminated() {
        return terminated.minimalCompletionStage();
    }

    /** Returns the bound client URLs, such as {@code http://HOST:PORT} or {@code unix://PATH}. */
    public List<String> clientUrls() {
        return clientUrls;
    }

    /**
     * Returns the member. During a restart, this and the next two methods block until it serves again.
     *
     * @throws java.util.concurrent.CancellationException if the member stops before it serves again
     */
    public MemberApi member() {
        return supervisor.serving().join().member().api();
    }

    public RequestProcessor processor() {
        return supervisor.serving().join().member().processor();
    }

    /** Returns the object that an extension of the running member has offered. */
    public <T> Optional<T> find(Class<T> type) {
        return supervisor.serving().join().extensions.find(type);
    }

    /** Returns whether this member believes it is the leader. */
    public boolean isLeader() {
        var serving = supervisor.serving();
        if (serving.state() != Future.State.SUCCESS) return false;
        var member = serving.join().member().api();
        return member.serviceStatus().phase() != Phase.STOPPING
                && member.status().isLeader();
    }
}
