package io.actd.examples;

import com.typesafe.config.ConfigFactory;
import io.actd.pekko.ClusterJoin;
import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;
import org.apache.pekko.cluster.typed.ClusterSingleton;
import org.apache.pekko.cluster.typed.SingletonActor;

/**
 * A node of a Pekko cluster. Start three of them, in any order or at once: they form one cluster and share the accounts. One node
 * runs the auditor; if you kill that node, another one runs it. Settings: {@code cluster-node.conf}.
 */
public final class ClusterNode {
    private static final EntityTypeKey<String> ACCOUNT = EntityTypeKey.create(String.class, "account");
    private static final int ACCOUNTS = 10;

    private ClusterNode() {}

    /** Starts the node. The argument is the store's comma-separated client URLs. */
    public static void main(String[] args) {
        var endpoints = ConfigFactory.parseMap(Map.of("actd.endpoints", List.of(args[0].split(","))));
        var config = endpoints.withFallback(ConfigFactory.load("cluster-node"));
        var system = ActorSystem.create(Behaviors.empty(), "bank", config);

        ClusterSingleton.get(system).init(SingletonActor.of(auditor(), "auditor"));
        var sharding = ClusterSharding.get(system);
        sharding.init(Entity.of(ACCOUNT, context -> account(context.getEntityId())));

        ClusterJoin.cluster(system).thenRun(() -> {
            System.out.println("this node is in the cluster");
            for (int i = 0; i < ACCOUNTS; i++)
                sharding.entityRefFor(ACCOUNT, "account-" + i).tell("open");
        });
    }

    private static Behavior<Void> auditor() {
        return Behaviors.setup(context -> {
            System.out.println("the auditor is here");
            return Behaviors.empty();
        });
    }

    private static Behavior<String> account(String id) {
        return Behaviors.receiveMessage(order -> {
            System.out.println(id + " is here: " + order);
            return Behaviors.same();
        });
    }
}
