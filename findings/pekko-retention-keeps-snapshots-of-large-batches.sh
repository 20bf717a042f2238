#!/bin/sh
# Apache Pekko 1.7.0: RetentionCriteria.snapshotEvery(10, 2) deletes no snapshot if each command persists 50 events.
# A snapshot is saved after the last event of a command, at 50, 100, 150 and so on. Pekko then deletes only the snapshots that are
# 20 to 40 events older, and there are none. With snapshotEvery(50, 2), the old snapshots are deleted.
# One would expect two snapshots to remain in both cases. Exit code 1 if the output is no longer:
#   snapshotEvery(10, 2): 50 100 150 200 250 300
#   snapshotEvery(50, 2): 250 300
# Needs a JDK 17 or newer, and Maven.
set -eu
expected=$(sed -n 's/^#   //p' "$0")
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat > Retention.java <<'JAVA'
import java.util.Collections;
import java.util.concurrent.Semaphore;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.javadsl.*;

public class Retention {
    public static void main(String[] args) throws Exception {
        var persisted = new Semaphore(0);
        var actor = ActorSystem.create(new EventSourcedBehavior<String, String, Integer>(PersistenceId.ofUniqueId("a")) {
            public Integer emptyState() { return 0; }
            public CommandHandler<String, String, Integer> commandHandler() {
                return (state, command) -> Effect().persist(Collections.nCopies(50, command)).thenRun(done -> persisted.release());
            }
            public EventHandler<Integer, String> eventHandler() { return (state, event) -> state + 1; }
            public RetentionCriteria retentionCriteria() { return RetentionCriteria.snapshotEvery(Integer.parseInt(args[0]), 2); }
        }, "x");
        for (int i = 0; i < 6; i++) {
            actor.tell("event");
            persisted.acquire();
            Thread.sleep(500); // snapshots are deleted in the background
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
javac -cp "$(cat cp)" Retention.java
seen=$(for every in 10 50; do
    java -cp ".:$(cat cp)" -Dpekko.persistence.journal.plugin=pekko.persistence.journal.inmem \
        -Dpekko.persistence.snapshot-store.plugin=pekko.persistence.snapshot-store.local \
        -Dpekko.persistence.snapshot-store.local.dir=$every Retention $every >log 2>&1
    # The name of a file is snapshot-ID-SEQUENCE_NUMBER-TIME.
    echo "snapshotEvery($every, 2): $(ls $every | cut -d- -f3 | sort -n | xargs)"
done)
echo "$seen"
[ "$seen" = "$expected" ]
