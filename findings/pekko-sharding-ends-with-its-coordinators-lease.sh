#!/bin/sh
# Apache Pekko 1.2.1 and 1.7.1: with pekko.cluster.singleton.use-lease, a node that loses the lease of the shard coordinator for a
# moment ends all its shards, and never starts them again, although the coordinator itself comes back. Messages to its entities
# vanish without a warning until the process is restarted.
# One would expect the shards to come back with their coordinator, as singletons with a lease do. The setting is meant for
# singletons, but counts for the coordinator, too. With coordinator-singleton.use-lease = "" the entities keep answering.
# Exit code 1 if that has changed. Needs a JDK 17 or newer, and Maven.
set -eu
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat > Shards.java <<'JAVA'
import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Join;
import org.apache.pekko.coordination.lease.LeaseSettings;
import org.apache.pekko.coordination.lease.javadsl.Lease;

public class Shards {
    /** A lease that everybody has while its store is up. */
    public static class Switched extends Lease {
        static volatile boolean up = true;
        static final List<Consumer<Optional<Throwable>>> holders = new CopyOnWriteArrayList<>();
        private final LeaseSettings settings;

        public Switched(LeaseSettings settings) { this.settings = settings; }

        @Override public LeaseSettings getSettings() { return settings; }
        @Override public CompletionStage<Boolean> acquire() { return acquire(lost -> {}); }
        @Override public CompletionStage<Boolean> acquire(Consumer<Optional<Throwable>> lost) {
            if (up) holders.add(lost);
            return CompletableFuture.completedFuture(up);
        }
        @Override public CompletionStage<Boolean> release() { return CompletableFuture.completedFuture(true); }
        @Override public boolean checkLease() { return up; }
    }

    record Greet(ActorRef<String> replyTo) {}

    static final EntityTypeKey<Greet> GREETER = EntityTypeKey.create(Greet.class, "greeter");

    /** Whether the entity answers within that time. */
    static boolean answers(ActorSystem<?> system, Duration within) {
        long end = System.nanoTime() + within.toNanos();
        while (System.nanoTime() < end) {
            try {
                ClusterSharding.get(system).entityRefFor(GREETER, "a").ask(Greet::new, Duration.ofSeconds(1)).toCompletableFuture().join();
                return true;
            } catch (RuntimeException silent) {
                // asks again
            }
        }
        return false;
    }

    public static void main(String[] args) throws Exception {
        var config = ConfigFactory.load(ConfigFactory.parseString("""
                pekko { loglevel = ERROR, actor.provider = cluster, cluster.jmx.enabled = off
                  remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
                  cluster.singleton { use-lease = switched, lease-retry-interval = 1s } }
                switched.lease-class = "Shards$Switched"
                """ + args[0]));
        var system = ActorSystem.create(Behaviors.empty(), "shop", config);
        var cluster = Cluster.get(system);
        cluster.manager().tell(Join.create(cluster.selfMember().address()));
        ClusterSharding.get(system).init(Entity.of(GREETER, entity -> Behaviors.receive(Greet.class)
                .onMessage(Greet.class, greet -> { greet.replyTo().tell("hello"); return Behaviors.same(); }).build()));
        if (!answers(system, Duration.ofMinutes(1))) throw new IllegalStateException("the cluster did not start");
        Switched.up = false;
        Switched.holders.forEach(lost -> lost.accept(Optional.empty()));
        Thread.sleep(3000);
        Switched.up = true;
        System.out.println(answers(system, Duration.ofSeconds(40)) ? "answers" : "silent");
        System.exit(0);
    }
}
JAVA
for version in 1.2.1 1.7.1; do
    cat > pom.xml <<POM
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-cluster-sharding-typed_2.13</artifactId><version>$version</version></dependency>
  </dependencies>
</project>
POM
    mvn -q org.apache.maven.plugins:maven-dependency-plugin:3.8.1:build-classpath -Dmdep.outputFile=cp
    javac -cp "$(cat cp)" Shards.java
    with=$(java -cp ".:$(cat cp)" Shards '' 2>/dev/null | tail -n 1)
    without=$(java -cp ".:$(cat cp)" Shards 'pekko.cluster.sharding.coordinator-singleton.use-lease = ""' 2>/dev/null | tail -n 1)
    echo "Pekko $version, 40 s after the lease is back: the entity is $with; if the coordinator has no lease, it $without"
    [ "$with $without" = "silent answers" ] || { echo "changed"; exit 1; }
done
