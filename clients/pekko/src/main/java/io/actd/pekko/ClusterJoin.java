package io.actd.pekko;

import com.typesafe.config.ConfigException;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.actor.ExtensionId;
import org.apache.pekko.actor.ExtensionIdProvider;

/**
 * Forms a Pekko cluster through the store, without seed nodes or Cluster Bootstrap. Even if many nodes start at once,
 * they form one cluster. Classic and typed actor systems use the same settings:
 *
 * <pre>{@code
 * pekko.extensions += "io.actd.pekko.ClusterJoin"
 * actd.join.name = "orders"
 * }</pre>
 *
 * <p>A node waits for an unreachable store or cluster, and logs a warning every ten seconds. If the store denies
 * access, the node logs an error and shuts down with Pekko's {@code ClusterJoinUnsuccessfulReason}.
 */
public final class ClusterJoin implements ExtensionIdProvider {
    private static final AbstractExtensionId<JoinTask> ID = new AbstractExtensionId<>() {
        @Override
        public JoinTask createExtension(ExtendedActorSystem system) {
            var config = system.settings().config();
            var name = config.getString("actd.join.name");
            if (name.isEmpty()) {
                throw new ConfigException.BadValue(
                        "actd.join.name", "the cluster needs a name; for example: actd.join.name = \"orders\"");
            }
            // The seed nodes and the store could each form a cluster.
            if (!config.getStringList("pekko.cluster.seed-nodes").isEmpty()) {
                throw new ConfigException.BadValue(
                        "pekko.cluster.seed-nodes", "ClusterJoin replaces seed nodes, so remove this setting");
            }
            var task = new JoinTask(system, name);
            task.start();
            return task;
        }
    };

    /** Called by Pekko, for {@code pekko.extensions}. */
    public ClusterJoin() {}

    @Override
    public ExtensionId<? extends Extension> lookup() {
        return ID;
    }

    /**
     * Makes this node bootstrap or join the cluster named by {@code actd.join.name}, unless {@code pekko.extensions} or
     * an earlier call has already started that. The stage completes when the node is up, and fails if the node shuts
     * down first.
     *
     * @throws ConfigException if the name is empty, or seed nodes are configured
     */
    public static CompletionStage<Done> cluster(ClassicActorSystemProvider system) {
        return ID.get(system).joined();
    }
}
