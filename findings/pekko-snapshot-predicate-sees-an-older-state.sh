#!/bin/sh
# Apache Pekko 1.7.0: for a single persisted event, the snapshot predicate of an EventSourcedBehavior gets the state after that event.
# For each event of a persisted list, it gets the state before that event, so it never sees the state after the last one.
# One would expect the same state in both cases. Here the state is the events so far. Exit code 1 if the output is no longer:
#   event a, state [a]
#   event b, state [a]
#   event c, state [ab]
# Needs a JDK 17 or newer, and Maven.
set -eu
expected=$(sed -n 's/^#   //p' "$0")
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat > Predicate.java <<'JAVA'
import java.util.List;
import java.util.concurrent.Semaphore;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.javadsl.*;

public class Predicate {
    public static void main(String[] args) throws Exception {
        var persisted = new Semaphore(0);
        var actor = ActorSystem.create(new EventSourcedBehavior<String, String, String>(PersistenceId.ofUniqueId("a")) {
            public String emptyState() { return ""; }
            public CommandHandler<String, String, String> commandHandler() {
                return (state, command) -> (command.equals("single") ? Effect().persist("a") : Effect().persist(List.of("b", "c")))
                        .thenRun(done -> persisted.release());
            }
            public EventHandler<String, String> eventHandler() { return (state, event) -> state + event; }
            public boolean shouldSnapshot(String state, String event, long sequenceNr) {
                System.out.println("event " + event + ", state [" + state + "]");
                return false;
            }
        }, "x");
        actor.tell("single");
        actor.tell("list");
        persisted.acquire(2);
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
javac -cp "$(cat cp)" Predicate.java
seen=$(java -cp ".:$(cat cp)" -Dpekko.persistence.journal.plugin=pekko.persistence.journal.inmem Predicate 2>log | grep '^event')
echo "$seen"
[ "$seen" = "$expected" ]
