package io.actd.pekko.embedded;

import io.actd.node.server.NodeSupervisor;
import io.actd.pekko.ActdStore;
import io.actd.pekko.embedded.EmbeddedSettings.Mode;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.Done;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.actor.ExtensionId;
import org.apache.pekko.actor.ExtensionIdProvider;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.cluster.typed.Cluster;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Pekko extension that runs a member of the store on each node with a given role, and connects the
 * {@link ActdStore} of every node to these members. The line {@code include required(classpath("actd-embedded.conf"))}
 * in {@code application.conf} loads it. An invalid setting fails the start of the actor system with a
 * {@link com.typesafe.config.ConfigException}.
 *
 * <p>Pekko Cluster supplies only addresses. The members decide among themselves whether to create a store, and which of
 * them vote.
 */
public final class EmbeddedStore implements ExtensionIdProvider {
    private static final Logger LOG = LoggerFactory.getLogger(EmbeddedStore.class);
    private static final Executor LATER = CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, Runnable::run);

    private static final AbstractExtensionId<Extension> ID = new AbstractExtensionId<>() {
        @Override
        public Extension createExtension(ExtendedActorSystem system) {
            var settings = new EmbeddedSettings(system.settings().config());
            if (settings.mode() == Mode.CLUSTER) return new Node(Adapter.toTyped(system), settings);
            if (settings.mode() == Mode.TEMPORARY) TemporaryMember.start(system, settings.furtherFlags());
            return new Extension() {};
        }
    };

    /** The reason for a shutdown. {@code actd-embedded.conf} gives it an exit status. */
    record MemberFailed() implements CoordinatedShutdown.Reason {}

    /** Called by Pekko, for {@code pekko.extensions}. */
    public EmbeddedStore() {}

    @Override
    public ExtensionId<? extends Extension> lookup() {
        return ID;
    }

    /**
     * Returns a stage that completes when this node has first read from the store, and fails if the node shuts down
     * before that. Shards and singletons wait by themselves. Start other persistent actors after this stage. It is
     * already complete if {@code actd.embedded.mode} is {@code temporary} or {@code off}.
     */
    public static CompletionStage<Done> available(ClassicActorSystemProvider system) {
        return ID.get(system) instanceof Node node
                ? node.available.minimalCompletionStage()
                : CompletableFuture.completedStage(Done.getInstance());
    }

    static boolean isReady(ClassicActorSystemProvider system) {
        if (!(ID.get(system) instanceof Node node)) return true;
        return node.wasAvailable() && (node.member == null || node.member.isReady());
    }

    /** The state of one actor system. */
    private static final class Node implements Extension {
        private final CompletableFuture<Done> available = new CompletableFuture<>();
        private final EmbeddedSettings settings;
        private final ActdStore shared;
        private final MemberDiscovery discovery;

        /** Null if the node does not have the role. */
        private final @Nullable NodeMember member;

        Node(ActorSystem<?> system, EmbeddedSettings settings) {
            this.settings = settings;
            this.shared = ActdStore.get(system);
            var cluster = Cluster.get(system);
            var self = cluster.selfMember();
            this.discovery = new MemberDiscovery(settings, cluster, shared.store());
            boolean hasRole = self.hasRole(settings.role());
            this.member = hasRole ? new NodeMember(settings.flags(self.address()), discovery) : null;
            system.systemActorOf(discovery.subscriber(), "actd-discovery", NodeSupervisor.PROPS);
            addShutdownTasks(CoordinatedShutdown.get(system), self.address());
            // Its reads also keep the client at a reachable member, for the moment when the resolver needs its lease.
            available.thenRun(shared::shutDownOnRestore);
            awaitStore();
            if (member != null) member.start(system);
        }

        private boolean wasAvailable() {
            return available.state() == Future.State.SUCCESS;
        }

        private void awaitStore() {
            shared.store().async().get(shared.prefix() + "health").whenComplete((found, failure) -> {
                if (failure == null) available.complete(Done.getInstance());
                if (available.isDone() || shared.store().isClosed()) return;
                LOG.warn(
                        "waiting for the store; nodes with the role {} known so far: {}. A new store needs all of actd.embedded.initial-members, and an existing one a majority of its voters: {}",
                        settings.role(),
                        discovery.peerUrls().size(),
                        failure.getMessage());
                LATER.execute(this::awaitStore);
            });
        }

        private void addShutdownTasks(CoordinatedShutdown shutdown, Address self) {
            var barrier = new ShutdownBarrier(shared);
            shutdown.addTask(CoordinatedShutdown.PhaseBeforeServiceUnbind(), "actd", () -> {
                available.completeExceptionally(new IllegalStateException("the node is shutting down"));
                if (wasAvailable()) barrier.enter(self);
                return CompletableFuture.completedFuture(Done.getInstance());
            });
            shutdown.addTask("actd-await-other-nodes", "actd", () -> barrier.leave(member != null));
            if (member != null) shutdown.addTask("actd-stop-member", "actd", member::stop);
        }
    }
}
