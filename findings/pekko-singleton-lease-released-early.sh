#!/bin/sh
# Apache Pekko 1.2.1, cluster singleton with a lease (pekko.cluster.singleton.use-lease): when its node leaves as planned, the lease
# is released while the singleton is still working, and the singleton stops later.
# One would expect the lease to be held for as long as the singleton runs, since it is there so that never two run.
# Seen: "lease released, then singleton stopped". Exit code 1 if that has changed.
# For users: docs/reference/pekko-cluster.md, "Leases". Needs a JDK 21 or newer and Maven.
set -eu
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat > pom.xml <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-cluster-tools_2.13</artifactId><version>1.2.1</version></dependency>
  </dependencies>
</project>
POM
mvn -q org.apache.maven.plugins:maven-dependency-plugin:3.8.1:build-classpath -Dmdep.outputFile=cp
cat > Leaving.java <<'JAVA'
import com.typesafe.config.ConfigFactory;
import java.util.*;
import java.util.concurrent.*;
import java.util.function.Consumer;
import org.apache.pekko.actor.*;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.singleton.*;
import org.apache.pekko.coordination.lease.LeaseSettings;
import org.apache.pekko.coordination.lease.javadsl.Lease;

public class Leaving {
    static final List<String> EVENTS = Collections.synchronizedList(new ArrayList<>());
    static final CountDownLatch RUNS = new CountDownLatch(1);

    public static class Recorded extends Lease {
        private final LeaseSettings settings;
        public Recorded(LeaseSettings settings, ExtendedActorSystem system) { this.settings = settings; }
        public LeaseSettings getSettings() { return settings; }
        public CompletionStage<Boolean> acquire() { return acquire(lost -> {}); }
        public CompletionStage<Boolean> acquire(Consumer<Optional<Throwable>> lost) { return CompletableFuture.completedStage(true); }
        public CompletionStage<Boolean> release() { EVENTS.add("lease released"); return CompletableFuture.completedStage(true); }
        public boolean checkLease() { return true; }
    }

    public static class Singleton extends AbstractActorWithTimers {
        public void preStart() { RUNS.countDown(); }
        public void postStop() { EVENTS.add("singleton stopped"); }
        public Receive createReceive() {
            return receiveBuilder()
                    .matchEquals("end", end -> getTimers().startSingleTimer("end", "last write is done", java.time.Duration.ofSeconds(1)))
                    .matchEquals("last write is done", done -> getContext().stop(getSelf()))
                    .build();
        }
    }

    public static void main(String[] args) throws Exception {
        var config = ConfigFactory.parseString("""
                pekko { loglevel = OFF, stdout-loglevel = OFF, actor.provider = cluster, coordinated-shutdown.exit-jvm = off
                  remote.artery.canonical { hostname = 127.0.0.1, port = 0 }
                  cluster { jmx.enabled = off, singleton.use-lease = recorded } }
                recorded.lease-class = "Leaving$Recorded"
                """).withFallback(ConfigFactory.load());
        var system = ActorSystem.create("x", config);
        system.actorOf(ClusterSingletonManager.props(Props.create(Singleton.class, Singleton::new), "end", ClusterSingletonManagerSettings.create(system)));
        Cluster.get(system).join(Cluster.get(system).selfAddress());
        RUNS.await();
        Cluster.get(system).leave(Cluster.get(system).selfAddress());
        system.getWhenTerminated().toCompletableFuture().get(60, TimeUnit.SECONDS);
        System.out.println(String.join(", then ", EVENTS));
        System.exit(0);
    }
}
JAVA
seen=$("${JAVA_HOME:+$JAVA_HOME/bin/}java" -cp "$(cat cp)" Leaving.java 2>/dev/null)
echo "$seen"
[ "$seen" = "lease released, then singleton stopped" ]
