#!/bin/sh
# Apache Pekko 1.2.1: with pekko.cluster.sharding.use-lease, a shard acquires its lease and never releases it. After a rebalance
# the old node still holds the lease, so the shard cannot start on its new node, which logs "Failed to get lease for shard".
# One would expect a shard to release its lease when it stops, as a singleton does. Pekko 1.6.0 does that (apache/pekko#2740).
# Output: "Pekko 1.2.1: 3 of 6 entities answer after a second node has joined", and 6 of 6 with 1.6.0.
# Exit code 1 if that has changed. Needs a JDK 17 or newer, and Maven.
set -eu
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat > Rebalance.java <<'JAVA'
import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;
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

public class Rebalance {
    /** A lease that has one owner until that owner releases it. */
    public static class InMemory extends Lease {
        static final Map<String, String> owners = new ConcurrentHashMap<>();
        static final Set<String> contended = ConcurrentHashMap.newKeySet();
        private final LeaseSettings settings;

        public InMemory(LeaseSettings settings) { this.settings = settings; }

        @Override public LeaseSettings getSettings() { return settings; }
        @Override public CompletionStage<Boolean> acquire() { return acquire(lost -> {}); }
        @Override public CompletionStage<Boolean> acquire(Consumer<Optional<Throwable>> lost) {
            if (settings.ownerName().equals(second)) contended.add(settings.leaseName());
            owners.putIfAbsent(settings.leaseName(), settings.ownerName());
            return CompletableFuture.completedFuture(checkLease());
        }
        @Override public CompletionStage<Boolean> release() {
            return CompletableFuture.completedFuture(owners.remove(settings.leaseName(), settings.ownerName()));
        }
        @Override public boolean checkLease() { return settings.ownerName().equals(owners.get(settings.leaseName())); }
    }

    record Greet(ActorRef<String> replyTo) implements java.io.Serializable {}

    static final EntityTypeKey<Greet> GREETER = EntityTypeKey.create(Greet.class, "greeter");
    static volatile String second;

    static ActorSystem<?> node() {
        var system = ActorSystem.create(Behaviors.empty(), "shop", ConfigFactory.load(ConfigFactory.parseString("""
                pekko { loglevel = OFF, actor { provider = cluster, allow-java-serialization = on }, cluster.jmx.enabled = off
                  remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
                  cluster.sharding { use-lease = in-memory, lease-retry-interval = 1s, rebalance-interval = 1s } }
                in-memory.lease-class = "Rebalance$InMemory"
                """)));
        ClusterSharding.get(system).init(Entity.of(GREETER, entity -> Behaviors.receive(Greet.class)
                .onMessage(Greet.class, greet -> { greet.replyTo().tell("hello"); return Behaviors.same(); }).build()));
        return system;
    }

    static long answering(ActorSystem<?> system) {
        return IntStream.range(0, 6)
                .mapToObj(i -> ClusterSharding.get(system).entityRefFor(GREETER, "" + i).ask(Greet::new, Duration.ofSeconds(15)))
                .toList().stream()
                .filter(reply -> reply.handle((hello, silent) -> silent == null).toCompletableFuture().join())
                .count();
    }

    public static void main(String[] args) throws Exception {
        var first = node();
        var join = Join.create(Cluster.get(first).selfMember().address());
        Cluster.get(first).manager().tell(join);
        while (answering(first) < 6) {}
        var cluster = Cluster.get(node());
        second = cluster.selfMember().address().hostPort();
        cluster.manager().tell(join);
        // Half of the shards move when they get their next message.
        while (InMemory.contended.size() < 3) {
            for (int i = 0; i < 6; i++) ClusterSharding.get(first).entityRefFor(GREETER, "" + i).tell(new Greet(first.ignoreRef()));
            Thread.sleep(500);
        }
        System.out.println(answering(first));
        Runtime.getRuntime().halt(0);
    }
}
JAVA
for expected in 1.2.1:3 1.6.0:6; do
    version=${expected%:*}
    cat > pom.xml <<POM
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-cluster-sharding-typed_2.13</artifactId><version>$version</version></dependency>
  </dependencies>
</project>
POM
    mvn -q org.apache.maven.plugins:maven-dependency-plugin:3.8.1:build-classpath -Dmdep.outputFile=cp
    javac -cp "$(cat cp)" Rebalance.java
    count=$(timeout 180 java -cp ".:$(cat cp)" Rebalance 2>/dev/null | tail -n 1)
    echo "Pekko $version: $count of 6 entities answer after a second node has joined"
    [ "$count" = "${expected#*:}" ] || { echo "changed"; exit 1; }
done
