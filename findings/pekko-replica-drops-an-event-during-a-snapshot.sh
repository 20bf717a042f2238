#!/bin/sh
# Apache Pekko 1.7.0: an entity with Replicated Event Sourcing treats an event of another replica as unhandled while it saves a snapshot.
# One would expect it to stash the event, as it does while it persists. It accepts the next event, and never asks for the first again.
# Here replica a writes A, and replica b writes 1, 2 and 3. Event 1 arrives during a's snapshot, and a restarts before event 3.
# The way around is to take no snapshots. Exit code 1 if the output is no longer:
#   with a snapshot: a has A23
#   without snapshots: a has A123
# Needs a JDK 17 or newer, and Maven.
set -eu
expected=$(sed -n 's/^#   //p' "$0")
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat > Dropped.java <<'JAVA'
import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.*;
import org.apache.pekko.actor.typed.javadsl.*;
import org.apache.pekko.pattern.Patterns;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.apache.pekko.persistence.snapshot.japi.SnapshotStore;
import org.apache.pekko.persistence.testkit.PersistenceTestKitPlugin;
import org.apache.pekko.persistence.testkit.query.javadsl.PersistenceTestKitReadJournal;
import org.apache.pekko.persistence.typed.ReplicaId;
import org.apache.pekko.persistence.typed.ReplicationId;
import org.apache.pekko.persistence.typed.javadsl.*;
import scala.concurrent.Future;
import scala.jdk.javaapi.FutureConverters;

public class Dropped {
    static final CompletableFuture<Void> saving = new CompletableFuture<>(), finishSave = new CompletableFuture<>();
    static final ActorSystem system = ActorSystem.create("x", ConfigFactory.parseString("""
            pekko.persistence.snapshot-store.plugin = snapshots
            snapshots.class = "Dropped$Snapshots"
            """).withFallback(PersistenceTestKitPlugin.getInstance().config()).withFallback(ConfigFactory.load()));

    public static class Snapshots extends SnapshotStore {
        final Map<String, SelectedSnapshot> saved = new HashMap<>();

        public Future<Void> doSaveAsync(SnapshotMetadata metadata, Object state) {
            saved.put(metadata.persistenceId(), new SelectedSnapshot(metadata, state));
            saving.complete(null);
            return FutureConverters.asScala(finishSave);
        }
        public Future<Optional<SelectedSnapshot>> doLoadAsync(String id, SnapshotSelectionCriteria criteria) {
            return Future.successful(Optional.ofNullable(saved.get(id)).filter(snapshot -> criteria.matches(snapshot.metadata())));
        }
        public Future<Void> doDeleteAsync(SnapshotMetadata metadata) { return Future.successful(null); }
        public Future<Void> doDeleteAsync(String id, SnapshotSelectionCriteria criteria) { return Future.successful(null); }
    }

    static void stop(ActorRef<?> replica) {
        Patterns.gracefulStop(Adapter.toClassic(replica), Duration.ofSeconds(30), "stop").toCompletableFuture().join();
    }

    /** The state is the events so far. The queue gets it after each event. */
    static ActorRef<String> replica(String entity, String name, boolean snapshots, BlockingQueue<String> states) {
        var id = new ReplicationId("t", entity, new ReplicaId(name));
        var replicas = Set.of(new ReplicaId("a"), new ReplicaId("b"));
        return Adapter.spawnAnonymous(system, ReplicatedEventSourcing.<String, String, String>commonJournalConfig(
                id, replicas, PersistenceTestKitReadJournal.Identifier(), context -> new ReplicatedEventSourcedBehavior<>(context) {
            public String emptyState() { return ""; }
            public CommandHandler<String, String, String> commandHandler() {
                return (state, command) -> command.equals("stop") ? Effect().stop() : Effect().persist(command);
            }
            public EventHandler<String, String> eventHandler() {
                return (state, event) -> {
                    states.add(state + event);
                    return state + event;
                };
            }
            public boolean shouldSnapshot(String state, String event, long sequenceNr) { return snapshots && event.equals("A"); }
        }));
    }

    static String await(BlockingQueue<String> states, String text) throws Exception {
        while (true) {
            var state = Objects.requireNonNull(states.poll(20, TimeUnit.SECONDS), "no state with " + text);
            if (state.contains(text)) return state;
        }
    }

    static String run(String entity, boolean snapshots) throws Exception {
        var states = new LinkedBlockingQueue<String>();
        var a = replica(entity, "a", snapshots, states);
        var b = replica(entity, "b", false, new LinkedBlockingQueue<>());
        Thread.sleep(3000); // until both replication streams run
        a.tell("A");
        await(states, "A");
        if (snapshots) saving.get(20, TimeUnit.SECONDS);
        b.tell("1");
        Thread.sleep(2000); // the event reaches a
        finishSave.complete(null);
        Thread.sleep(1000);
        b.tell("2");
        await(states, "2");
        stop(a);
        replica(entity, "a", snapshots, states);
        b.tell("3");
        return await(states, "3");
    }

    public static void main(String[] args) {
        try {
            System.out.println("> with a snapshot: a has " + run("first", true));
            System.out.println("> without snapshots: a has " + run("second", false));
        } catch (Exception e) {
            e.printStackTrace();
        }
        System.exit(0);
    }
}
JAVA
cat > pom.xml <<POM
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-persistence-testkit_2.13</artifactId><version>1.7.0</version></dependency>
  </dependencies>
</project>
POM
mvn -q org.apache.maven.plugins:maven-dependency-plugin:3.8.1:build-classpath -Dmdep.outputFile=cp
javac -cp "$(cat cp)" Dropped.java
seen=$(java -cp ".:$(cat cp)" Dropped 2>log | sed -n 's/^> //p')
echo "$seen"
[ "$seen" = "$expected" ] || { cat log >&2; exit 1; }
