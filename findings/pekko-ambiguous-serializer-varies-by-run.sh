#!/bin/sh
# Apache Pekko 1.7.0: if two unrelated supertypes of a class have serialization bindings, the serializer that Pekko chooses is not a
# function of the configuration. It depends on the identity hash codes of the classes, so the same program can choose either one.
# Pekko logs a warning that it takes the "first". Output seen in 12 runs, which differ only in the hash codes that they have used up:
#   ByteArraySerializer
#   StringSerializer
# Exit code 1 if all runs now agree. Needs a JDK 21 or newer and Maven.
set -eu
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat > pom.xml <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-actor_2.13</artifactId><version>1.7.0</version></dependency>
  </dependencies>
</project>
POM
mvn -q org.apache.maven.plugins:maven-dependency-plugin:3.8.1:build-classpath -Dmdep.outputFile=cp
cat > Choice.java <<'JAVA'
import com.typesafe.config.ConfigFactory;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.serialization.SerializationExtension;

public class Choice {
    public interface One {}

    public interface Other {}

    record Both() implements One, Other {}

    public static void main(String[] args) {
        for (int i = 0; i < Integer.parseInt(args[0]); i++) new Object().hashCode();
        var system = ActorSystem.create("x", ConfigFactory.parseString("""
                pekko { loglevel = OFF, stdout-loglevel = OFF }
                pekko.actor.serialization-bindings { "Choice$One" = bytes, "Choice$Other" = primitive-string }
                """));
        System.out.println(SerializationExtension.get(system).findSerializerFor(new Both()).getClass().getSimpleName());
        system.terminate();
    }
}
JAVA
javac -cp "$(cat cp)" Choice.java
for run in $(seq 12); do java -cp ".:$(cat cp)" Choice "$run" 2>/dev/null; done | sort -u | tee seen
[ "$(wc -l <seen)" -eq 2 ] || { echo "changed"; exit 1; }
