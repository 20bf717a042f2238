#!/bin/sh
# Pekko Projection 1.0.0 stores an offset of a custom type under the manifest "SERIALIZER_ID:MANIFEST". The table that it creates for
# PostgreSQL has four characters for that. One would expect room for any serializer; actd's SliceOffset needs twelve.
# The script records the statements of createTablesIfNotExists, and so needs no database.
# Seen: "manifest varchar(4)". Exit code 1 if that has changed. Needs a JDK 21 or newer and Maven.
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
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-projection-jdbc_2.13</artifactId><version>1.0.0</version></dependency>
  </dependencies>
</project>
POM
mvn -q org.apache.maven.plugins:maven-dependency-plugin:3.8.1:build-classpath -Dmdep.outputFile=cp
cat > Main.java <<'JAVA'
import com.typesafe.config.ConfigFactory;
import java.lang.reflect.Proxy;
import java.sql.*;
import java.util.regex.Pattern;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.japi.function.Function;
import org.apache.pekko.projection.jdbc.JdbcSession;
import org.apache.pekko.projection.jdbc.javadsl.JdbcProjection;

public class Main implements JdbcSession {
    public <T> T withConnection(Function<Connection, T> work) throws Exception {
        Class<?>[] types = {Connection.class, Statement.class};
        return work.apply((Connection) Proxy.newProxyInstance(Main.class.getClassLoader(), types, (self, method, args) -> {
            if (!method.getName().equals("execute")) return self;
            Pattern.compile("manifest varchar.[0-9]+.").matcher((String) args[0]).results().forEach(column -> System.out.println(column.group()));
            return true;
        }));
    }

    public void commit() {}
    public void rollback() {}
    public void close() {}

    public static void main(String[] args) {
        var system = ActorSystem.create(Behaviors.empty(), "x", ConfigFactory.parseString("""
                pekko { loglevel = OFF, stdout-loglevel = OFF, daemonic = on }
                pekko.projection.jdbc { dialect = postgres-dialect, blocking-jdbc-dispatcher.thread-pool-executor.fixed-pool-size = 4 }
                """));
        JdbcProjection.createTablesIfNotExists(Main::new, system).toCompletableFuture().join();
    }
}
JAVA
bin=${JAVA_HOME:+$JAVA_HOME/bin/}
"${bin}javac" -proc:none -cp "$(cat cp)" Main.java
seen=$("${bin}java" -cp ".:$(cat cp)" Main)
echo "$seen"
[ "$seen" = "manifest varchar(4)" ]
