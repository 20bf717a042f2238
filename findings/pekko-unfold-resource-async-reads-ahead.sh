#!/bin/sh
# Apache Pekko Streams 1.7.0: Source.unfoldResourceAsync reads 16 elements although downstream has asked for one. Source.unfoldAsync reads one.
# Its functions return futures and do not block, but it still has the dispatcher for blocking I/O as a default attribute, and a dispatcher
# attribute is an asynchronous boundary with an input buffer. A gRPC response made of 128 KiB chunks thus holds 2 MiB for a client that does
# not read. Exit code 1 if that has changed.
# Needs a JDK 17 or newer and Maven.
set -eu
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat > pom.xml <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-stream_2.13</artifactId><version>1.7.0</version></dependency>
  </dependencies>
</project>
POM
mvn -q org.apache.maven.plugins:maven-dependency-plugin:3.8.1:build-classpath -Dmdep.outputFile=cp
cat > Reads.java <<'JAVA'
import static java.util.concurrent.CompletableFuture.completedFuture;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;

public class Reads {
    public static void main(String[] args) throws Exception {
        var system = ActorSystem.create();
        var plain = new AtomicInteger();
        var resource = new AtomicInteger();
        Sink<Integer, ?> stalled = Sink.foreachAsync(1, element -> new CompletableFuture<>());
        Source.unfoldAsync(0, state -> completedFuture(Optional.of(Pair.create(state, plain.incrementAndGet())))).runWith(stalled, system);
        Source.<Integer, AtomicInteger>unfoldResourceAsync(
                        () -> completedFuture(resource),
                        reads -> completedFuture(Optional.of(reads.incrementAndGet())),
                        reads -> completedFuture(Done.getInstance()))
                .runWith(stalled, system);
        Thread.sleep(5000);
        System.out.println(plain + " " + resource);
        System.exit(0);
    }
}
JAVA
javac -cp "$(cat cp)" Reads.java
set -- $(java -Dpekko.loglevel=OFF -cp ".:$(cat cp)" Reads | head -n 1)
echo "elements read for a sink that stalls at the first: unfoldAsync $1, unfoldResourceAsync $2"
[ "$1" -eq 1 ] && [ "$2" -eq 16 ] || { echo "changed"; exit 1; }
