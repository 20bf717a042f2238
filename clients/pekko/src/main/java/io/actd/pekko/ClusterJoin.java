package io.actd.pekko;

import com.typesafe.config.ConfigException;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ClassicActorSystemProvider;

/**
 * Forms a Pekko cluster through the store, without seed nodes or Cluster Bootstrap. Even if many nodes start at once, they form
 * one cluster.
 *
 * <pre>{@code
 * ClusterJoin.cluster(system);          // actd.join.name = "orders"
 * }</pre>
 */
public final class ClusterJoin {
    private ClusterJoin() {}

    /**
     * Makes this node bootstrap or join the cluster named by {@code actd.join.name}. The stage completes when the node
     * is up.
     *
     * @throws ConfigException if the name is empty
     */
    public static CompletionStage<Done> cluster(ClassicActorSystemProvider system) {
        var config = system.classicSystem().settings().config();
        var name = config.getString("actd.join.name");
        if (name.isEmpty())
            throw new ConfigException.BadValue(
                    config.origin(), "actd.join.name", "the cluster needs a name, e.g. actd.join.name = \"orders\"");
        return new JoinTask(system.classicSystem(), name).start();
    }
}
