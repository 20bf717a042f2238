#!/bin/sh
# Apache Pekko 1.7.0 (the same code is in 1.2.1), split brain resolver with lease-majority: the winner of a split is meant to keep the
# lease for release-after, so that the other side can not get it. If it still has the lease at the next split, it decides with it,
# but the time of the release stays that of the first split. The lease can be free a moment after the second decision.
# Seen with release-after = 20 s: "1 acquisition, released 13 s after the second node was removed". Exit code 1 if that has changed.
# For users: docs/reference/pekko-cluster.md, "Leases". Needs a JDK 17 or newer and Maven.
set -eu
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat > pom.xml <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-cluster_2.13</artifactId><version>1.7.0</version></dependency>
  </dependencies>
</project>
POM
mvn -q org.apache.maven.plugins:maven-dependency-plugin:3.8.1:build-classpath -Dmdep.outputFile=cp
cat > Twice.java <<'JAVA'
import com.typesafe.config.ConfigFactory;
import java.util.*;
import java.util.concurrent.*;
import java.util.function.Consumer;
import org.apache.pekko.actor.*;
import org.apache.pekko.cluster.*;
import org.apache.pekko.coordination.lease.LeaseSettings;
import org.apache.pekko.coordination.lease.javadsl.Lease;

public class Twice {
    static final CompletableFuture<Long> RELEASED = new CompletableFuture<>();
    static volatile int acquisitions;

    public static class Counted extends Lease {
        private final LeaseSettings settings;
        private volatile boolean held;
        public Counted(LeaseSettings settings, ExtendedActorSystem system) { this.settings = settings; }
        public LeaseSettings getSettings() { return settings; }
        public CompletionStage<Boolean> acquire() { acquisitions++; held = true; return CompletableFuture.completedStage(true); }
        public CompletionStage<Boolean> acquire(Consumer<Optional<Throwable>> lost) { return acquire(); }
        public CompletionStage<Boolean> release() { held = false; RELEASED.complete(System.nanoTime()); return CompletableFuture.completedStage(true); }
        public boolean checkLease() { return held; }
    }

    public static void main(String[] args) throws Exception {
        var config = ConfigFactory.parseString("""
                pekko { loglevel = OFF, stdout-loglevel = OFF, actor.provider = cluster
                  coordinated-shutdown.run-by-actor-system-terminate = off
                  remote.artery.canonical { hostname = 127.0.0.1, port = 0 }
                  cluster { jmx.enabled = off, downing-provider-class = "org.apache.pekko.cluster.sbr.SplitBrainResolverProvider"
                    split-brain-resolver { active-strategy = lease-majority, stable-after = 2s
                      lease-majority { lease-implementation = counted, release-after = 20s } } } }
                counted.lease-class = "Twice$Counted"
                """).withFallback(ConfigFactory.load());
        var nodes = new ArrayList<Cluster>();
        for (int i = 0; i < 3; i++) nodes.add(Cluster.get(ActorSystem.create("x", config, Twice.class.getClassLoader())));
        nodes.sort(Comparator.comparing(Cluster::selfAddress, Member.addressOrdering())); // the first one leads
        var up = new CountDownLatch(3);
        for (var node : nodes) {
            node.join(nodes.get(0).selfAddress());
            node.registerOnMemberUp(up::countDown);
        }
        up.await();
        for (int left = 2; left > 0; left--) {
            nodes.get(left).system().terminate();
            while (nodes.get(0).state().members().size() > left) Thread.sleep(50);
        }
        long removed = System.nanoTime();
        long seconds = (RELEASED.get() - removed) / 1_000_000_000L;
        System.out.println(acquisitions + " acquisition, released " + seconds + " s after the second node was removed");
        Runtime.getRuntime().halt(acquisitions == 1 && seconds < 18 ? 0 : 1);
    }
}
JAVA
timeout 180 "${JAVA_HOME:+$JAVA_HOME/bin/}java" -cp "$(cat cp)" Twice.java
