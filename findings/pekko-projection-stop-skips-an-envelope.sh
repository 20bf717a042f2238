#!/bin/sh
# Apache Pekko Projection 1.0.0: a clean stop between the retries of retryAndSkip skips the envelope.
# The handler of an exactly-once JdbcProjection fails once, and has 100 retries left when ProjectionBehavior gets its stop message.
# One would expect no offset to be saved, so that the next start gets the envelope again. Exit code 1 if the output is no longer:
#   attempts: 1, saved offset: 7
# Needs a JDK 17 or newer, and Maven.
set -eu
expected=$(sed -n 's/^#   //p' "$0")
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat > Stop.java <<'JAVA'
import java.sql.*;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.*;
import java.util.function.Supplier;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.*;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.japi.function.Function;
import org.apache.pekko.projection.*;
import org.apache.pekko.projection.javadsl.SourceProvider;
import org.apache.pekko.projection.jdbc.JdbcSession;
import org.apache.pekko.projection.jdbc.javadsl.*;
import org.apache.pekko.stream.javadsl.Source;

public class Stop {
    record Session(Connection connection) implements JdbcSession {
        static Session open() {
            try {
                return new Session(DriverManager.getConnection("jdbc:h2:mem:x;DB_CLOSE_DELAY=-1;AUTOCOMMIT=OFF"));
            } catch (SQLException e) {
                throw new IllegalStateException(e);
            }
        }
        public <R> R withConnection(Function<Connection, R> work) throws Exception { return work.apply(connection); }
        public void commit() throws SQLException { connection.commit(); }
        public void rollback() throws SQLException { connection.rollback(); }
        public void close() throws SQLException { connection.close(); }
    }

    public static void main(String[] args) throws Exception {
        var system = ActorSystem.create(Behaviors.empty(), "x");
        JdbcProjection.createTablesIfNotExists(Session::open, system).toCompletableFuture().join();
        var source = new SourceProvider<Long, Long>() {
            public CompletionStage<Source<Long, NotUsed>> source(Supplier<CompletionStage<Optional<Long>>> offset) {
                return CompletableFuture.completedFuture(Source.single(7L).concat(Source.<Long>never()));
            }
            public Long extractOffset(Long envelope) { return envelope; }
            public long extractCreationTime(Long envelope) { return 0; }
        };
        var attempts = new Semaphore(0);
        var projection = JdbcProjection.exactlyOnce(ProjectionId.of("a", "b"), source, Session::open, () -> new JdbcHandler<Long, Session>() {
            public void process(Session session, Long envelope) {
                attempts.release();
                throw new IllegalStateException("try again");
            }
        }, system).withRecoveryStrategy(HandlerRecoveryStrategy.retryAndSkip(100, Duration.ofSeconds(2)));
        var actor = system.systemActorOf(ProjectionBehavior.create(projection), "projection", Props.empty());
        attempts.acquire();
        Thread.sleep(500);
        actor.tell(ProjectionBehavior.stopMessage());
        Thread.sleep(4000);
        var rows = Session.open().connection().createStatement().executeQuery("select * from \"pekko_projection_offset_store\"");
        System.out.println("attempts: " + (1 + attempts.availablePermits()) + ", saved offset: " + (rows.next() ? rows.getString(3) : "none"));
    }
}
JAVA
cat > pom.xml <<POM
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-projection-jdbc_2.13</artifactId><version>1.0.0</version></dependency>
    <dependency><groupId>com.h2database</groupId><artifactId>h2</artifactId><version>2.2.224</version></dependency>
  </dependencies>
</project>
POM
mvn -q org.apache.maven.plugins:maven-dependency-plugin:3.8.1:build-classpath -Dmdep.outputFile=cp
javac -cp "$(cat cp)" Stop.java
seen=$(java -cp ".:$(cat cp)" -Dpekko.daemonic=on -Dpekko.projection.jdbc.dialect=h2-dialect \
    -Dpekko.projection.jdbc.blocking-jdbc-dispatcher.thread-pool-executor.fixed-pool-size=2 Stop | grep '^attempts')
echo "$seen"
[ "$seen" = "$expected" ]
