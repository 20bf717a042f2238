#!/bin/sh
# Apache Pekko 1.7.0: EventSourcedProducerQueue should forget a consumer that has confirmed nothing for cleanup-unused-after, unless a message
# for that consumer is unconfirmed. Instead it forgets the consumer unless a message for another one is unconfirmed.
# Here the consumers busy and idle have both confirmed a message long ago, and a second message for busy is unconfirmed.
# The queue cleans up at each start. The way around is a cleanup while no message is unconfirmed. Exit code 1 if the output is no longer:
#   before the cleanup: consumers [busy, idle], unconfirmed 1
#   after the cleanup: consumers [idle], unconfirmed 1
#   after the confirmation and another cleanup: consumers [busy], unconfirmed 0
# Needs a JDK 17 or newer, and Maven.
set -eu
expected=$(sed -n 's/^#   //p' "$0")
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat > Idle.java <<'JAVA'
import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.TreeSet;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.delivery.DurableProducerQueue.*;
import org.apache.pekko.actor.typed.javadsl.*;
import org.apache.pekko.japi.function.Function;
import org.apache.pekko.pattern.Patterns;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.delivery.EventSourcedProducerQueue;
import scala.jdk.javaapi.CollectionConverters;

public class Idle {
    static final Duration TIMEOUT = Duration.ofSeconds(20);
    static final long LONG_AGO = 0;
    static final ActorSystem system = ActorSystem.create("x", ConfigFactory.load(
            ConfigFactory.parseString("pekko.persistence.journal.plugin = pekko.persistence.journal.inmem")));
    static ActorRef<Command<String>> queue;

    static void restart() {
        if (queue != null) Patterns.gracefulStop(Adapter.toClassic(queue), TIMEOUT).toCompletableFuture().join();
        queue = Adapter.spawnAnonymous(system, EventSourcedProducerQueue.<String>create(PersistenceId.ofUniqueId("queue")));
    }

    static <R> R ask(Function<ActorRef<R>, Command<String>> command) {
        return AskPattern.ask(queue, command, TIMEOUT, Adapter.toTyped(system).scheduler()).toCompletableFuture().join();
    }

    static void send(long sequenceNr, String consumer) {
        Idle.<StoreMessageSentAck>ask(replyTo -> new StoreMessageSent<>(new MessageSent<String>(sequenceNr, "m", false, consumer, LONG_AGO), replyTo));
    }

    static State<String> state() {
        return ask(LoadState::new);
    }

    static void print(String when) {
        var state = state();
        var consumers = new TreeSet<>(CollectionConverters.asJava(state.confirmedSeqNr()).keySet());
        System.out.println("> " + when + ": consumers " + consumers + ", unconfirmed " + state.unconfirmed().size());
    }

    public static void main(String[] args) {
        try {
            restart();
            send(1, "idle");
            queue.tell(new StoreMessageConfirmed<>(1, "idle", LONG_AGO));
            send(2, "busy");
            queue.tell(new StoreMessageConfirmed<>(2, "busy", LONG_AGO));
            send(3, "busy");
            print("before the cleanup");
            restart();
            print("after the cleanup");
            queue.tell(new StoreMessageConfirmed<>(3, "busy", System.currentTimeMillis()));
            state();
            restart();
            print("after the confirmation and another cleanup");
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
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-persistence-typed_2.13</artifactId><version>1.7.0</version></dependency>
  </dependencies>
</project>
POM
mvn -q org.apache.maven.plugins:maven-dependency-plugin:3.8.1:build-classpath -Dmdep.outputFile=cp
javac -cp "$(cat cp)" Idle.java
seen=$(java -cp ".:$(cat cp)" Idle 2>log | sed -n 's/^> //p')
echo "$seen"
[ "$seen" = "$expected" ] || { cat log >&2; exit 1; }
