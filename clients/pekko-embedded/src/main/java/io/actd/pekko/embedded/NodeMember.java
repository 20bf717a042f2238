package io.actd.pekko.embedded;

import com.typesafe.config.ConfigException;
import io.actd.actors.api.ServiceStatus;
import io.actd.extensions.Extensions;
import io.actd.extensions.managed.ManagedExtension;
import io.actd.node.EmbeddedMember;
import io.actd.node.config.NodeConfig;
import io.actd.node.server.NodeSupervisor;
import io.actd.persistence.environment.Failpoints;
import java.util.ArrayList;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.ChildFailed;
import org.apache.pekko.actor.typed.Terminated;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** The member of this node. If it fails, the node shuts down, as a standalone member exits. Thread-safe. */
final class NodeMember {
    private record Stop() implements DeadLetterSuppression, NoSerializationVerificationNeeded {}

    private final CompletableFuture<Done> stopped = new CompletableFuture<>();
    private final CompletableFuture<ActorRef<Stop>> parent = new CompletableFuture<>();
    private final Behavior<EmbeddedMember.Command> member;
    private volatile boolean removed;
    private volatile Supplier<ServiceStatus> status = () -> ServiceStatus.INITIAL;

    /** Prepares the member. Throws a {@link ConfigException} if a flag is invalid. */
    NodeMember(Map<String, String> flags, MemberDiscovery discovery) {
        var extensions = new ArrayList<>(Extensions.ALL);
        extensions.replaceAll(
                each -> each instanceof ManagedExtension ? new ManagedExtension(discovery::peerUrls) : each);
        extensions.add(setup -> setup.onOpened(opened -> status = opened.api()::serviceStatus));
        try {
            this.member = EmbeddedMember.create(NodeConfig.parse(flags, extensions), new Failpoints());
        } catch (IllegalArgumentException e) {
            throw new ConfigException.BadValue("actd.embedded", String.valueOf(e.getMessage()), e);
        }
    }

    /** Starts the member. It may fail at once, so add all shutdown tasks first. */
    void start(ActorSystem<?> system) {
        parent.complete(system.systemActorOf(parentBehavior(), "actd", NodeSupervisor.PROPS));
    }

    private Behavior<Stop> parentBehavior() {
        return Behaviors.setup(context -> {
            context.setLoggerName(NodeMember.class);
            var child = context.spawn(member, "member", NodeSupervisor.PROPS);
            context.watch(child);
            return Behaviors.receive(Stop.class)
                    .onAnyMessage(stop -> {
                        context.stop(child);
                        return Behaviors.same();
                    })
                    .onSignal(Terminated.class, signal -> {
                        if (signal instanceof ChildFailed failed) {
                            context.getLog()
                                    .error(
                                            "shutting down, because the member has failed: {}",
                                            failed.getCause().getMessage());
                            CoordinatedShutdown.get(context.getSystem()).runAll(new EmbeddedStore.MemberFailed());
                        } else if (CoordinatedShutdown.get(context.getSystem())
                                .getShutdownReason()
                                .isEmpty()) {
                            context.getLog()
                                    .warn("the member was removed from the store, so this node continues as a client");
                            removed = true;
                        }
                        stopped.complete(Done.getInstance());
                        return Behaviors.stopped();
                    })
                    .build();
        });
    }

    /** Returns whether a rolling update may stop the next node. */
    boolean isReady() {
        if (removed) return true;
        var now = status.get();
        return !stopped.isDone()
                && now.phase() == ServiceStatus.Phase.SERVING
                && now.notReadyReason().isEmpty();
    }

    /** Stops the member gracefully. The stage completes when its ports and files are closed. */
    CompletionStage<Done> stop() {
        parent.thenAccept(actor -> actor.tell(new Stop()));
        return stopped;
    }
}
