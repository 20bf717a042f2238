#!/bin/sh
# Apache Pekko Persistence 1.7.0: an EventSourcedBehavior publishes each persisted event on the system's event stream, although nobody has
# asked for that. The event passes an actor on the default dispatcher, so each write wakes another thread. The Scala API has
# withEventPublishing(false), and the Java class has no such method. Exit code 1 if that has changed.
# Needs a JDK 17 or newer and Maven.
set -eu
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat > pom.xml <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-persistence-typed_2.13</artifactId><version>1.7.0</version></dependency>
  </dependencies>
</project>
POM
mvn -q org.apache.maven.plugins:maven-dependency-plugin:3.8.1:build-classpath -Dmdep.outputFile=cp
cat > Writer.java <<'JAVA'
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.PublishedEvent;
import org.apache.pekko.persistence.typed.javadsl.*;

public class Writer extends EventSourcedBehavior<String, String, String> {
    Writer() { super(PersistenceId.ofUniqueId("writer")); }
    public String emptyState() { return ""; }
    public CommandHandler<String, String, String> commandHandler() { return (state, command) -> Effect().persist(command); }
    public EventHandler<String, String> eventHandler() { return (state, event) -> state; }

    public static void main(String[] args) throws Exception {
        var system = ActorSystem.create(new Writer(), "test");
        var subscriber = system.systemActorOf(Behaviors.<PublishedEvent>receiveMessage(published -> {
            System.out.println("published: " + published.event());
            Runtime.getRuntime().halt(0);
            return Behaviors.same();
        }), "subscriber", Props.empty());
        system.eventStream().tell(new EventStream.Subscribe<>(PublishedEvent.class, subscriber));
        system.tell("event");
        Thread.sleep(60_000);
        System.out.println("changed");
        System.exit(1);
    }
}
JAVA
javac -cp "$(cat cp)" Writer.java
java -Dpekko.loglevel=OFF -Dpekko.persistence.journal.plugin=pekko.persistence.journal.inmem -cp ".:$(cat cp)" Writer
if javap -cp "$(cat cp)" org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior | grep -i publish; then echo "changed"; exit 1; fi
