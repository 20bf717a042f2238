#!/bin/sh
# Apache Pekko 1.2.1 and 1.7.0: a DurableStateBehavior gives the same revision to a delete and to the next state, if both commands
# have waited in its stash. With pauses between the commands, each gets its own revision.
# One would expect revisions to grow by one whatever the timing: stores use them to find a second writer, and refuse such a write.
# Seen: "a@1 delete@2 b@2" without pauses, "a@1 delete@2 b@3" with them. Exit code 1 if that has changed.
# Needs a JDK 17 or newer, and Maven.
set -eu
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat > Deletes.java <<'JAVA'
import com.typesafe.config.ConfigFactory;
import java.util.concurrent.Semaphore;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.state.DurableStateStoreProvider;
import org.apache.pekko.persistence.state.scaladsl.*;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.state.javadsl.*;
import scala.concurrent.Future;

public class Deletes {
    static final Semaphore asked = new Semaphore(0);

    /** Accepts everything, and prints what it is asked. */
    public static class Printing implements DurableStateStoreProvider, DurableStateUpdateStore<Object> {
        public DurableStateStore<Object> scaladslDurableStateStore() { return this; }
        public org.apache.pekko.persistence.state.javadsl.DurableStateStore<Object> javadslDurableStateStore() { return null; }
        public Future<GetObjectResult<Object>> getObject(String id) { return Future.successful(new GetObjectResult<>(scala.Option.empty(), 0)); }
        public Future<Done> upsertObject(String id, long revision, Object value, String tag) { return say(value + "@" + revision); }
        public Future<Done> deleteObject(String id, long revision) { return say("delete@" + revision); }
        public Future<Done> deleteObject(String id) { return say("delete"); }

        private Future<Done> say(String call) {
            System.out.print(call + " ");
            asked.release();
            return Future.successful(Done.getInstance());
        }
    }

    @SuppressWarnings("unchecked")
    public static void main(String[] commands) throws Exception {
        var delete = (Effect<String>) org.apache.pekko.persistence.typed.state.scaladsl.Effect.<String>delete();
        var actor = ActorSystem.create(new DurableStateBehavior<String, String>(PersistenceId.ofUniqueId("a")) {
            public String emptyState() { return ""; }
            public CommandHandler<String, String> commandHandler() {
                return (state, more) -> more.equals("delete") ? delete : Effect().persist(state + more);
            }
        }, "x", ConfigFactory.parseString("pekko.persistence.state.plugin = printing, printing.class = \"Deletes$Printing\""));
        for (var command : commands) { actor.tell(command); if (Boolean.getBoolean("slow")) Thread.sleep(1000); }
        asked.tryAcquire(commands.length, 5, java.util.concurrent.TimeUnit.SECONDS);
        System.out.println();
        System.exit(0);
    }
}
JAVA
for version in 1.2.1 1.7.0; do
    cat > pom.xml <<POM
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-persistence-typed_2.13</artifactId><version>$version</version></dependency>
  </dependencies>
</project>
POM
    mvn -q org.apache.maven.plugins:maven-dependency-plugin:3.8.1:build-classpath -Dmdep.outputFile=cp
    javac -nowarn -cp "$(cat cp)" Deletes.java
    fast=$(java -cp ".:$(cat cp)" Deletes a delete b 2>/dev/null | xargs)
    slow=$(java -Dslow=true -cp ".:$(cat cp)" Deletes a delete b 2>/dev/null | xargs)
    echo "Pekko $version: $fast without pauses, $slow with them"
    [ "$fast, $slow" = "a@1 delete@2 b@2, a@1 delete@2 b@3" ] || { echo "changed"; exit 1; }
done
