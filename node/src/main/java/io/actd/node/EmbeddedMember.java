package io.actd.node;

import io.actd.actors.api.ServiceStatus.Phase;
import io.actd.node.config.NodeConfig;
import io.actd.node.server.NodeExit;
import io.actd.node.server.NodeSupervisor;
import io.actd.node.server.StartupException;
import io.actd.persistence.environment.Failpoints;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.ChildFailed;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Terminated;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.jspecify.annotations.Nullable;

/**
 * A member as an actor in an application's own actor system.
 *
 * <pre>{@code
 * var member = context.spawn(EmbeddedMember.create(Map.of("data-dir", "/var/lib/app/actd")), "actd");
 * member.tell(new EmbeddedMember.Subscribe(subscriber));
 * }</pre>
 *
 * <p>The member reopens its files and rejoins its cluster by itself. If it cannot start or continue, the actor throws a
 * {@link MemberFailedException} for the application's supervision, after it has released its ports and files. If the
 * member is removed from its cluster, the actor stops. Stopping the actor or its system stops the member gracefully.
 *
 * <p>Raft runs in a private actor system, so that the application's dispatchers cannot delay it. The member also starts
 * and stops on threads of its own.
 */
public final class EmbeddedMember {
    /** The messages of the actor. They and its {@link Status} stay in the JVM, and so have no serializer. */
    public sealed interface Command extends NoSerializationVerificationNeeded {}

    /**
     * Sends the current status, and each later one until the subscriber stops. The subscription outlives a restart of
     * this actor.
     */
    public record Subscribe(ActorRef<Status> subscriber) implements Command {}

    /** Ends a subscription. */
    public record Unsubscribe(ActorRef<Status> subscriber) implements Command {}

    private record FromNode(NodeSupervisor.Event event) implements Command, DeadLetterSuppression {}

    /**
     * The status of the member.
     *
     * @param clientUrls such as {@code http://127.0.0.1:2379}; empty before {@link Phase#SERVING}. Port 0 picks another
     *     port at each restart
     */
    public record Status(Phase phase, List<String> clientUrls) implements NoSerializationVerificationNeeded {}

    /** The member cannot start or continue. Its data is in the same state as after a crash. */
    public static final class MemberFailedException extends RuntimeException {
        private MemberFailedException(Throwable cause) {
            super(StartupException.reason(cause), cause);
        }
    }

    private final NodeSupervisor supervisor;
    private final Set<ActorRef<Status>> subscribers = new LinkedHashSet<>();
    private @Nullable Status status;
    private @Nullable Throwable failure;

    private EmbeddedMember(NodeConfig config, Failpoints failpoints) {
        this.supervisor = new NodeSupervisor(config, failpoints, (exit, reason) -> {}, () -> {});
    }

    /**
     * Returns the behavior of one member. Spawn it only once at a time.
     *
     * @param flags see {@link Actd#start}
     * @throws IllegalArgumentException if a flag is unknown or its value is invalid
     */
    public static Behavior<Command> create(Map<String, String> flags) {
        return create(NodeConfig.parse(flags), new Failpoints());
    }

    /** Like {@link #create(Map)}, for actd's own modules, which choose the member's extensions. */
    public static Behavior<Command> create(NodeConfig config, Failpoints failpoints) {
        return Behaviors.setup(new EmbeddedMember(config, failpoints)::start);
    }

    private Behavior<Command> start(ActorContext<Command> context) {
        failure = null;
        supervisor.spawn(context, context.messageAdapter(NodeSupervisor.Event.class, FromNode::new));
        return Behaviors.receive(Command.class)
                .onAnyMessage(command -> onMessage(context, command))
                .onSignal(Terminated.class, this::onTerminated)
                .onSignal(PostStop.class, signal -> publishStopping())
                .build();
    }

    private Behavior<Command> onMessage(ActorContext<Command> context, Command command) {
        switch (command) {
            case Subscribe(var subscriber) -> {
                subscribers.add(subscriber);
                context.watchWith(subscriber, new Unsubscribe(subscriber));
                if (status != null) subscriber.tell(status);
            }
            case Unsubscribe(var subscriber) -> {
                subscribers.remove(subscriber);
                context.unwatch(subscriber);
            }
            case FromNode(NodeSupervisor.PhaseChanged(var phase, var urls)) -> publish(new Status(phase, urls));
            case FromNode(NodeSupervisor.Ended(var exit, var cause)) ->
                failure = exit == NodeExit.FAILED ? cause : null;
        }
        return Behaviors.same();
    }

    private Behavior<Command> onTerminated(Terminated signal) {
        publishStopping();
        if (signal instanceof ChildFailed failed) failure = failed.getCause();
        if (failure != null) throw new MemberFailedException(failure);
        return Behaviors.stopped();
    }

    private Behavior<Command> publishStopping() {
        if (status != null && status.phase() != Phase.STOPPING) publish(new Status(Phase.STOPPING, List.of()));
        return Behaviors.same();
    }

    private void publish(Status next) {
        status = next;
        subscribers.forEach(subscriber -> subscriber.tell(next));
    }
}
