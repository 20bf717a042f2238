#!/bin/sh
# pekko-persistence-jdbc 1.1.1 (H2): if an event adapter drops one of 1 200 tagged events, currentEventsByTag completes after its first page
# of 500 rows, without an error. One would expect the other 1 199 events. JournalMigration therefore reads tags without adapters.
# Seen: "499 events". Exit code 1 if that has changed. Needs a JDK 21 or newer and Maven.
set -eu
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat > pom.xml <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-actor-typed_2.13</artifactId><version>1.7.0</version></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-persistence-query_2.13</artifactId><version>1.7.0</version></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-stream_2.13</artifactId><version>1.7.0</version></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-protobuf-v3_2.13</artifactId><version>1.7.0</version></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-persistence-jdbc_2.13</artifactId><version>1.1.1</version></dependency>
    <dependency><groupId>com.h2database</groupId><artifactId>h2</artifactId><version>2.3.232</version></dependency>
  </dependencies>
</project>
POM
mvn -q org.apache.maven.plugins:maven-dependency-plugin:3.8.1:build-classpath -Dmdep.outputFile=cp
cat > Main.java <<'JAVA'
import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.pekko.actor.*;
import org.apache.pekko.pattern.Patterns;
import org.apache.pekko.persistence.AbstractPersistentActor;
import org.apache.pekko.persistence.jdbc.query.javadsl.JdbcReadJournal;
import org.apache.pekko.persistence.jdbc.testkit.javadsl.SchemaUtils;
import org.apache.pekko.persistence.journal.*;
import org.apache.pekko.persistence.query.*;

public class Main {
    public static class Dropping implements ReadEventAdapter {
        public EventSeq fromJournal(Object event, String manifest) { return event.equals("e9") ? EventSeq.empty() : EventSeq.single(event); }
    }

    public static class Writer extends AbstractPersistentActor {
        public String persistenceId() { return "p"; }
        public Receive createReceiveRecover() { return receiveBuilder().build(); }
        public Receive createReceive() {
            return receiveBuilder().matchEquals("write", write -> {
                persistAll(IntStream.range(0, 1200).mapToObj(i -> new Tagged("e" + i, Set.of("t"))).toList(), event -> {});
                defer(write, done -> getSender().tell(done, getSelf()));
            }).build();
        }
    }

    public static void main(String[] args) {
        var system = ActorSystem.create("x", ConfigFactory.load(ConfigFactory.parseString("""
                pekko { loglevel = OFF, stdout-loglevel = OFF, daemonic = on, persistence.journal.plugin = jdbc-journal }
                slick { profile = "slick.jdbc.H2Profile$"
                  db { url = "jdbc:h2:mem:x;DB_CLOSE_DELAY=-1;DATABASE_TO_UPPER=false", driver = org.h2.Driver } }
                jdbc-journal { slick = ${slick}, circuit-breaker.call-timeout = 1m
                  event-adapters.a = "Main$Dropping", event-adapter-bindings { "java.lang.String" = a } }
                jdbc-read-journal { slick = ${slick}, journal-sequence-retrieval.ask-timeout = 1m }
                """)));
        SchemaUtils.createIfNotExists(system).toCompletableFuture().join();
        Patterns.ask(system.actorOf(Props.create(Writer.class)), "write", Duration.ofMinutes(1)).toCompletableFuture().join();
        var events = PersistenceQuery.get(system).getReadJournalFor(JdbcReadJournal.class, "jdbc-read-journal").currentEventsByTag("t", Offset.noOffset());
        System.out.println(events.runFold(0, (count, event) -> count + 1, system).toCompletableFuture().join() + " events");
        System.exit(0);
    }
}
JAVA
bin=${JAVA_HOME:+$JAVA_HOME/bin/}
"${bin}javac" -proc:none -cp "$(cat cp)" Main.java
seen=$("${bin}java" -cp ".:$(cat cp)" Main)
echo "$seen"
[ "$seen" = "499 events" ]
