#!/bin/sh
# Apache Pekko 1.7.0: the snapshot serializer replaces "akka" at the start of a manifest with "org.apache.pekko", to read Akka's own
# classes. It does not require a dot after "akka", so it also renames an application's package, and then cannot find the class.
# One would expect it to leave other packages than akka alone. Output:
#   pekko: ... [org.apache.pekkoshop.Cart$State] ...
#   no-migration: State[items=3]
# Exit code 1 if that has changed. Needs a JDK 21 or newer and Maven.
set -eu
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat > pom.xml <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-persistence_2.13</artifactId><version>1.7.0</version></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-serialization-jackson_2.13</artifactId><version>1.7.0</version></dependency>
  </dependencies>
</project>
POM
mvn -q org.apache.maven.plugins:maven-dependency-plugin:3.8.1:build-classpath -Dmdep.outputFile=cp
cat > Cart.java <<'JAVA'
package akkashop;

import com.typesafe.config.ConfigFactory;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.serialization.Snapshot;
import org.apache.pekko.serialization.SerializationExtension;

public class Cart {
    public record State(int items) {}

    public static void main(String[] args) {
        for (var migration : new String[] {"pekko", "no-migration"}) { // the first is the default
            var system = ActorSystem.create("x", ConfigFactory.parseString("""
                    pekko { loglevel = OFF, stdout-loglevel = OFF }
                    pekko.actor.serialization-bindings { "akkashop.Cart$State" = jackson-json }
                    pekko.persistence.snapshot-store.auto-migrate-manifest = %s
                    """.formatted(migration)));
            var serialization = SerializationExtension.get(system);
            var read = serialization.deserialize(serialization.serialize(new Snapshot(new State(3))).get(), Snapshot.class);
            System.out.println(migration + ": " + (read.isSuccess() ? read.get().data() : read.failed().get()));
            system.terminate();
        }
    }
}
JAVA
javac -cp "$(cat cp)" -d . Cart.java
java -cp ".:$(cat cp)" akkashop.Cart 2>/dev/null | tee seen
grep -q '^pekko: .*org.apache.pekkoshop' seen && grep -q '^no-migration: State' seen || { echo "changed"; exit 1; }
