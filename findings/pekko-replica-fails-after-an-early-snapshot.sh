#!/bin/sh
# Apache Pekko 1.7.0: the snapshot of an entity with Replicated Event Sourcing records the last sequence number that it has seen of each replica.
# A replica that has written nothing has no entry. In memory that counts as 0, but after deserialization the lookup throws.
# The entity then fails right after each recovery, before it can receive an event that would add the entry.
# Here replica a writes A and saves a snapshot. Only then does replica b write 1.
# The way around is to recover without the snapshot. Exit code 1 if the output is no longer:
#   start from the snapshot: java.util.NoSuchElementException: key not found: ReplicaId(b)
#   start from the snapshot after b has written: java.util.NoSuchElementException: key not found: ReplicaId(b)
#   start without the snapshot: A1
# Needs a JDK 17 or newer, and Maven.
set -eu
expected=$(sed -n 's/^#   //p' "$0")
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat > Early.java <<'JAVA'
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
import org.apache.pekko.serialization.*;
import scala.concurrent.Future;

public class Early {
    static final ActorSystem system = ActorSystem.create("x", ConfigFactory.parseString("""
            pekko.persistence.snapshot-store.plugin = snapshots
            snapshots.class = "Early$Snapshots"
            """).withFallback(PersistenceTestKitPlugin.getInstance().config()).withFallback(ConfigFactory.load()));

    public static class Snapshots extends SnapshotStore {
        final Map<String, SelectedSnapshot> saved = new HashMap<>();

        /** Serializes the metadata, as every durable snapshot store must. */
        public Future<Void> doSaveAsync(SnapshotMetadata metadata, Object state) {
            var serialization = SerializationExtension.get(system);
            var original = metadata.metadata().get();
            var serializer = serialization.findSerializerFor(original);
            var manifest = Serializers.manifestFor(serializer, original);
            var copy = serialization.deserialize(serializer.toBinary(original), serializer.identifier(), manifest).get();
            saved.put(metadata.persistenceId(), new SelectedSnapshot(metadata.withMetadata(copy), state));
            return Future.successful(null);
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
    static ActorRef<String> replica(String entity, String name, boolean useSnapshot, BlockingQueue<String> states) {
        var id = new ReplicationId("t", entity, new ReplicaId(name));
        var replicas = Set.of(new ReplicaId("a"), new ReplicaId("b"));
        return spawn(states, ReplicatedEventSourcing.<String, String, String>commonJournalConfig(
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
            public boolean shouldSnapshot(String state, String event, long sequenceNr) { return name.equals("a") && event.equals("A"); }
            public Recovery recovery() {
                var latest = org.apache.pekko.persistence.typed.SnapshotSelectionCriteria.latest();
                var none = org.apache.pekko.persistence.typed.SnapshotSelectionCriteria.none();
                return Recovery.withSnapshotSelectionCriteria(useSnapshot ? latest : none);
            }
        }));
    }

    static String await(BlockingQueue<String> states, String text) throws Exception {
        while (true) {
            var state = Objects.requireNonNull(states.poll(20, TimeUnit.SECONDS), "no state with " + text);
            if (state.contains(text)) return state;
        }
    }

    /** Also adds the actor's failure to the queue. */
    static ActorRef<String> spawn(BlockingQueue<String> states, Behavior<String> replica) {
        var child = new CompletableFuture<ActorRef<String>>();
        Adapter.spawnAnonymous(system, Behaviors.<Void>setup(context -> {
            child.complete(context.spawnAnonymous(replica));
            context.watch(child.join());
            return Behaviors.receiveSignal((same, signal) -> {
                if (signal instanceof ChildFailed failed) states.add(failed.getCause().toString());
                return Behaviors.same();
            });
        }));
        return child.join();
    }

    public static void main(String[] args) {
        try {
            var states = new LinkedBlockingQueue<String>();
            var a = replica("e", "a", true, states);
            a.tell("A");
            stop(a);
            replica("e", "a", true, states);
            System.out.println("> start from the snapshot: " + await(states, "Exception"));
            var b = replica("e", "b", true, new LinkedBlockingQueue<>());
            b.tell("1");
            stop(b);
            replica("e", "a", true, states);
            System.out.println("> start from the snapshot after b has written: " + await(states, "Exception"));
            replica("e", "a", false, states);
            System.out.println("> start without the snapshot: " + await(states, "1"));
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
javac -cp "$(cat cp)" Early.java
seen=$(java -cp ".:$(cat cp)" Early 2>log | sed -n 's/^> //p')
echo "$seen"
[ "$seen" = "$expected" ] || { cat log >&2; exit 1; }
