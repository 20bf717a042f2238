<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" child.project.url.inherit.append.path="false"
    xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.actd</groupId>
  <artifactId>actd-parent</artifactId>
  <version>0.7.0</version>
  <packaging>pom</packaging>
  <name>actd</name>
  <description>An etcd v3-compatible, strongly consistent key-value store built from Apache Pekko actors</description>
  <!-- Maven Central requires these. example.org stands for the public repository, whose address the release workflow fills in. -->
  <url>https://example.org/actd</url>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0.txt</url>
    </license>
  </licenses>
  <developers>
    <developer>
      <name>The actd maintainers</name>
      <url>https://example.org/actd</url>
    </developer>
  </developers>

  <modules>
    <module>protocol</module>
    <module>raft</module>
    <module>persistence</module>
    <module>state-machine</module>
    <module>actors</module>
    <module>requests</module>
    <module>grpc-api</module>
    <module>extensions</module>
    <module>node</module>
    <module>cli</module>
    <module>extensions/tests</module>
    <module>clients/bom</module>
    <module>clients/java</module>
    <module>clients/junit5</module>
    <module>clients/pekko</module>
    <module>clients/pekko-persistence</module>
    <module>clients/pekko-embedded</module>
    <module>clients/pekko-grpc</module>
    <module>clients/akka</module>
    <module>clients/examples</module>
    <module>testing/testkit</module>
    <module>testing/simulation</module>
    <module>testing/fuzzing</module>
    <module>testing/bench</module>
    <module>multi-jvm-tests</module>
  </modules>
  <scm child.scm.connection.inherit.append.path="false" child.scm.url.inherit.append.path="false">
    <connection>scm:git:https://example.org/actd.git</connection>
    <url>https://example.org/actd</url>
  </scm>

  <properties>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <project.build.outputTimestamp>2027-01-10T00:00:00Z</project.build.outputTimestamp>
    <maven.compiler.release>25</maven.compiler.release>
    <maven.compiler.testRelease>25</maven.compiler.testRelease>
    <client.java.release>17</client.java.release>
    <!-- for the libraries that applications use -->

    <scala.binary.version>2.13</scala.binary.version>
    <pekko.version>1.7.0</pekko.version>
    <pekko.http.version>1.3.0</pekko.http.version>
    <!-- all modules need one version, also pekko-http-spray-json -->
    <pekko.grpc.version>1.1.1</pekko.grpc.version>
    <pekko.management.version>1.1.1</pekko.management.version>
    <pekko.projection.version>1.0.0</pekko.projection.version>
    <pekko.grpc.plugin.version>1.1.0</pekko.grpc.plugin.version>
    <protobuf.version>3.25.9</protobuf.version>
    <!-- pekko-grpc and grpc-java are built for 3 -->
    <leveldbjni.version>1.8</leveldbjni.version>
    <rocksdb.version>11.14.0</rocksdb.version>
    <lz4.version>1.17.1</lz4.version>
    <gson.version>2.15.0</gson.version>
    <guava.version>33.8.0-jre</guava.version>
    <caffeine.version>3.3.1</caffeine.version>
    <dnsjava.version>3.7.1</dnsjava.version>
    <aws.sdk.version>2.61.10</aws.sdk.version>
    <java.diff.utils.version>4.18</java.diff.utils.version>
    <jagged.version>1.0.0</jagged.version>
    <picocli.version>4.7.7</picocli.version>
    <slf4j.version>2.0.20</slf4j.version>
    <logback.version>1.6.10</logback.version>
    <prometheus.version>1.10.0</prometheus.version>
    <opentelemetry.version>1.68.0</opentelemetry.version>
    <snakeyaml.version>2.7</snakeyaml.version>
    <bouncycastle.version>1.87</bouncycastle.version>
    <!-- That of pekko-serialization-jackson, whose Scala module refuses any other minor version. -->
    <jackson.version>2.21.6</jackson.version>
    <jjwt.version>0.13.0</jjwt.version>
    <nimbus.version>11.0</nimbus.version>
    <jspecify.version>1.0.1</jspecify.version>
    <junit.version>5.14.5</junit.version>
    <!-- actd-junit5 is for JUnit 5 -->
    <archunit.version>1.5.1</archunit.version>
    <lincheck.version>3.7</lincheck.version>
    <jazzer.version>0.30.0</jazzer.version>
    <grpc.java.version>1.86.0</grpc.java.version>
    <netty.version>4.2.22.Final</netty.version>
    <swagger.version>2.1.49</swagger.version>
    <jetcd.version>0.8.7</jetcd.version>
    <selenium.version>4.55.0</selenium.version>

    <errorprone.version>2.54.0</errorprone.version>
    <nullaway.version>0.14.4</nullaway.version>
    <surefire.version>3.7.0</surefire.version>
    <!-- true in the modules that are not published. -->
    <maven.deploy.skip>false</maven.deploy.skip>
    <maven.source.skip>${maven.deploy.skip}</maven.source.skip>
    <!-- The client libraries check their Javadoc. What a method returns stands in its summary. -->
    <doclint>none</doclint>
    <!-- false: the package phase also runs members and tools to create their AOT caches. -->
    <aot.skip>true</aot.skip>
    <!-- Failsafe itself ignores -DskipTests. -->
    <skipTests>false</skipTests>
    <skipITs>${skipTests}</skipITs>
    <!-- The tests with these tags are left out. The profiles slow and nightly add them. See docs/design/testing.md. -->
    <excluded.tags>slow,nightly</excluded.tags>
    <!-- Tests, and members under test, live for seconds: the second compiler would take half of two processors and never be done. -->
    <test.jit.args>-XX:TieredStopAtLevel=1</test.jit.args>
    <!-- The JVM's default. bin/actd lowers it for the sake of the second compiler. -->
    <test.member.args>-XX:Tier3InvocationThreshold=200</test.member.args>
    <!-- JVMs of tests spend much of their time on touching new memory. By default, they also collect the whole heap whenever their classes or code grow. -->
    <test.startup.args>-XX:+UseTransparentHugePages -XX:MetaspaceSize=256m -XX:ReservedCodeCacheSize=240m</test.startup.args>
    <!-- Pekko's test kit waits 3 to 10 seconds by default, which a busy machine exceeds. -->
    <testkit.timeouts>-Dpekko.actor.testkit.typed.single-expect-default=30s
      -Dpekko.actor.testkit.typed.default-timeout=30s
      -Dpekko.actor.testkit.typed.system-shutdown-default=30s
      -Dpekko.logger-startup-timeout=60s</testkit.timeouts>
    <!-- How many JVMs run tests at a time. A module whose tests without a tag take only seconds chooses small.module.forks. -->
    <test.forks>2</test.forks>
    <module.forks>${test.forks}</module.forks>
    <small.module.forks>1</small.module.forks>
    <!-- After this time, a JVM that runs tests counts as hanging and dumps its threads. Surefire fails to end it, so it ends itself. -->
    <test.timeout.seconds>1800</test.timeout.seconds>
    <test.kill.minutes>31</test.kill.minutes>
    <test.gc.args>-XX:+UseSerialGC -XX:MarkSweepDeadRatio=0</test.gc.args>
    <test.size.args/>
    <test.module.args/>
    <!-- All options of a JVM that runs tests, for Surefire and Failsafe. A module overrides the parts. -->
    <test.args>-ea -Dexcluded.tags=${excluded.tags} -XX:SelfDestructTimer=${test.kill.minutes}
      ${test.jvm.args} ${test.jit.args} ${test.gc.args} ${test.size.args} ${test.module.args}</test.args>
    <!-- false in ./check, whose Maven has the options that Error Prone needs: one javac for all modules takes half the time. -->
    <javac.fork>true</javac.fork>
    <!-- Tests run on a small shared machine. The JDK warns about Pekko's Unsafe and leveldbjni's native calls, and may
         starve actors (JDK-8321335) unless the pool decides by its JDK, as it does in a member. -->
    <test.jvm.args>-Dpekko.actor.default-dispatcher.fork-join-executor.minimum-runnable=-1 -Xmx1g
      -XX:+IgnoreUnrecognizedVMOptions ${test.startup.args} ${testkit.timeouts}
      --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow</test.jvm.args>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>io.actd</groupId>
        <artifactId>actd-raft</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.actd</groupId>
        <artifactId>actd-protocol</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.actd</groupId>
        <artifactId>actd-persistence</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.actd</groupId>
        <artifactId>actd-persistence</artifactId>
        <version>${project.version}</version>
        <type>test-jar</type>
      </dependency>
      <dependency>
        <groupId>io.actd</groupId>
        <artifactId>actd-state-machine</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.actd</groupId>
        <artifactId>actd-state-machine</artifactId>
        <version>${project.version}</version>
        <type>test-jar</type>
      </dependency>
      <dependency>
        <groupId>io.actd</groupId>
        <artifactId>actd-actors</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.actd</groupId>
        <artifactId>actd-actors</artifactId>
        <version>${project.version}</version>
        <type>test-jar</type>
      </dependency>
      <dependency>
        <groupId>io.actd</groupId>
        <artifactId>actd-requests</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.actd</groupId>
        <artifactId>actd-grpc-api</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.actd</groupId>
        <artifactId>actd-grpc-api</artifactId>
        <version>${project.version}</version>
        <type>test-jar</type>
      </dependency>
      <dependency>
        <groupId>io.actd</groupId>
        <artifactId>actd-extensions</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.actd</groupId>
        <artifactId>actd-extensions-tests</artifactId>
        <version>${project.version}</version>
        <type>test-jar</type>
      </dependency>
      <dependency>
        <groupId>io.actd</groupId>
        <artifactId>actd-node</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.actd</groupId>
        <artifactId>actd-client</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.actd</groupId>
        <artifactId>actd-junit5</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.actd</groupId>
        <artifactId>actd-testkit</artifactId>
        <version>${project.version}</version>
      </dependency>

      <dependency>
        <groupId>org.apache.pekko</groupId>
        <artifactId>pekko-actor-typed_${scala.binary.version}</artifactId>
        <version>${pekko.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.pekko</groupId>
        <artifactId>pekko-stream_${scala.binary.version}</artifactId>
        <version>${pekko.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.pekko</groupId>
        <artifactId>pekko-stream-typed_${scala.binary.version}</artifactId>
        <version>${pekko.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.pekko</groupId>
        <artifactId>pekko-slf4j_${scala.binary.version}</artifactId>
        <version>${pekko.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.pekko</groupId>
        <artifactId>pekko-cluster-typed_${scala.binary.version}</artifactId>
        <version>${pekko.version}</version>
        <exclusions>
          <!-- Native code for durable distributed data, which nothing here uses. -->
          <exclusion>
            <groupId>org.lmdbjava</groupId>
            <artifactId>lmdbjava</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>org.apache.pekko</groupId>
        <artifactId>pekko-persistence-typed_${scala.binary.version}</artifactId>
        <version>${pekko.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.pekko</groupId>
        <artifactId>pekko-actor-testkit-typed_${scala.binary.version}</artifactId>
        <version>${pekko.version}</version>
      </dependency>
      <!-- Pekko Management asks for older ones of these. -->
      <dependency>
        <groupId>org.apache.pekko</groupId>
        <artifactId>pekko-cluster_${scala.binary.version}</artifactId>
        <version>${pekko.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.pekko</groupId>
        <artifactId>pekko-coordination_${scala.binary.version}</artifactId>
        <version>${pekko.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.pekko</groupId>
        <artifactId>pekko-pki_${scala.binary.version}</artifactId>
        <version>${pekko.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.pekko</groupId>
        <artifactId>pekko-remote_${scala.binary.version}</artifactId>
        <version>${pekko.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.pekko</groupId>
        <artifactId>pekko-cluster-sharding_${scala.binary.version}</artifactId>
        <version>${pekko.version}</version>
        <exclusions>
          <exclusion>
            <groupId>org.lmdbjava</groupId>
            <artifactId>lmdbjava</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>org.apache.pekko</groupId>
        <artifactId>pekko-http-spray-json_${scala.binary.version}</artifactId>
        <version>${pekko.http.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.pekko</groupId>
        <artifactId>pekko-management_${scala.binary.version}</artifactId>
        <version>${pekko.management.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.pekko</groupId>
        <artifactId>pekko-management-cluster-http_${scala.binary.version}</artifactId>
        <version>${pekko.management.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.pekko</groupId>
        <artifactId>pekko-http_${scala.binary.version}</artifactId>
        <version>${pekko.http.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.pekko</groupId>
        <artifactId>pekko-http-core_${scala.binary.version}</artifactId>
        <version>${pekko.http.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.pekko</groupId>
        <artifactId>pekko-grpc-runtime_${scala.binary.version}</artifactId>
        <version>${pekko.grpc.version}</version>
        <exclusions>
          <!-- These stop at older versions, and mixed Pekko versions stop the ActorSystem; only the gRPC client and gRPC-Web use them. -->
          <exclusion>
            <groupId>org.apache.pekko</groupId>
            <artifactId>pekko-discovery_${scala.binary.version}</artifactId>
          </exclusion>
          <exclusion>
            <groupId>org.apache.pekko</groupId>
            <artifactId>pekko-http-cors_${scala.binary.version}</artifactId>
          </exclusion>
          <!-- Only the gRPC client of Pekko uses this second copy of Netty. -->
          <exclusion>
            <groupId>io.grpc</groupId>
            <artifactId>grpc-netty-shaded</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>com.google.protobuf</groupId>
        <artifactId>protobuf-java</artifactId>
        <version>${protobuf.version}</version>
      </dependency>
      <dependency>
        <groupId>com.google.protobuf</groupId>
        <artifactId>protobuf-java-util</artifactId>
        <version>${protobuf.version}</version>
      </dependency>
      <dependency>
        <groupId>org.fusesource.leveldbjni</groupId>
        <artifactId>leveldbjni</artifactId>
        <version>${leveldbjni.version}</version>
      </dependency>
      <dependency>
        <groupId>org.rocksdb</groupId>
        <artifactId>rocksdbjni</artifactId>
        <version>${rocksdb.version}</version>
      </dependency>
      <dependency>
        <groupId>at.yawk.lz4</groupId>
        <artifactId>lz4-java</artifactId>
        <version>${lz4.version}</version>
      </dependency>
      <dependency>
        <groupId>com.google.code.gson</groupId>
        <artifactId>gson</artifactId>
        <version>${gson.version}</version>
      </dependency>
      <dependency>
        <groupId>com.google.guava</groupId>
        <artifactId>guava</artifactId>
        <version>${guava.version}</version>
      </dependency>
      <dependency>
        <groupId>org.fusesource.leveldbjni</groupId>
        <artifactId>leveldbjni-linux64</artifactId>
        <version>${leveldbjni.version}</version>
      </dependency>
      <dependency>
        <groupId>com.github.ben-manes.caffeine</groupId>
        <artifactId>caffeine</artifactId>
        <version>${caffeine.version}</version>
      </dependency>
      <dependency>
        <groupId>info.picocli</groupId>
        <artifactId>picocli</artifactId>
        <version>${picocli.version}</version>
      </dependency>
      <dependency>
        <groupId>ch.qos.logback</groupId>
        <artifactId>logback-classic</artifactId>
        <version>${logback.version}</version>
      </dependency>
      <dependency>
        <groupId>org.slf4j</groupId>
        <artifactId>slf4j-api</artifactId>
        <version>${slf4j.version}</version>
      </dependency>
      <dependency>
        <groupId>org.slf4j</groupId>
        <artifactId>slf4j-nop</artifactId>
        <version>${slf4j.version}</version>
      </dependency>
      <dependency>
        <groupId>org.slf4j</groupId>
        <artifactId>jul-to-slf4j</artifactId>
        <version>${slf4j.version}</version>
      </dependency>
      <dependency>
        <groupId>org.bouncycastle</groupId>
        <artifactId>bcpkix-jdk18on</artifactId>
        <version>${bouncycastle.version}</version>
      </dependency>
      <dependency>
        <groupId>com.nimbusds</groupId>
        <artifactId>nimbus-jose-jwt</artifactId>
        <version>${nimbus.version}</version>
      </dependency>
      <dependency>
        <groupId>io.jsonwebtoken</groupId>
        <artifactId>jjwt-api</artifactId>
        <version>${jjwt.version}</version>
      </dependency>
      <dependency>
        <groupId>io.jsonwebtoken</groupId>
        <artifactId>jjwt-impl</artifactId>
        <version>${jjwt.version}</version>
      </dependency>
      <dependency>
        <groupId>io.jsonwebtoken</groupId>
        <artifactId>jjwt-jackson</artifactId>
        <version>${jjwt.version}</version>
      </dependency>
      <dependency>
        <groupId>io.opentelemetry</groupId>
        <artifactId>opentelemetry-exporter-otlp</artifactId>
        <version>${opentelemetry.version}</version>
        <!-- It sends through the gRPC that is there anyway. -->
        <exclusions>
          <exclusion>
            <groupId>io.opentelemetry</groupId>
            <artifactId>opentelemetry-exporter-sender-okhttp</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>io.opentelemetry</groupId>
        <artifactId>opentelemetry-exporter-sender-grpc-managed-channel</artifactId>
        <version>${opentelemetry.version}</version>
      </dependency>
      <dependency>
        <groupId>io.prometheus</groupId>
        <artifactId>prometheus-metrics-core</artifactId>
        <version>${prometheus.version}</version>
        <exclusions>
          <!-- Only exemplars use these. -->
          <exclusion>
            <groupId>io.prometheus</groupId>
            <artifactId>prometheus-metrics-tracer-otel</artifactId>
          </exclusion>
          <exclusion>
            <groupId>io.prometheus</groupId>
            <artifactId>prometheus-metrics-tracer-otel-agent</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>io.prometheus</groupId>
        <artifactId>prometheus-metrics-exposition-formats</artifactId>
        <version>${prometheus.version}</version>
      </dependency>
      <dependency>
        <groupId>io.prometheus</groupId>
        <artifactId>prometheus-metrics-instrumentation-jvm</artifactId>
        <version>${prometheus.version}</version>
      </dependency>
      <dependency>
        <groupId>dnsjava</groupId>
        <artifactId>dnsjava</artifactId>
        <version>${dnsjava.version}</version>
      </dependency>
      <dependency>
        <groupId>org.yaml</groupId>
        <artifactId>snakeyaml</artifactId>
        <version>${snakeyaml.version}</version>
      </dependency>
      <dependency>
        <groupId>org.jspecify</groupId>
        <artifactId>jspecify</artifactId>
        <version>${jspecify.version}</version>
      </dependency>
      <dependency>
        <groupId>io.grpc</groupId>
        <artifactId>grpc-api</artifactId>
        <version>${grpc.java.version}</version>
      </dependency>
      <dependency>
        <groupId>io.grpc</groupId>
        <artifactId>grpc-netty</artifactId>
        <version>${grpc.java.version}</version>
      </dependency>
      <dependency>
        <groupId>io.grpc</groupId>
        <artifactId>grpc-protobuf</artifactId>
        <version>${grpc.java.version}</version>
      </dependency>
      <dependency>
        <groupId>io.grpc</groupId>
        <artifactId>grpc-stub</artifactId>
        <version>${grpc.java.version}</version>
      </dependency>
      <dependency>
        <groupId>io.etcd</groupId>
        <artifactId>jetcd-core</artifactId>
        <version>${jetcd.version}</version>
      </dependency>
      <dependency>
        <groupId>com.tngtech.archunit</groupId>
        <artifactId>archunit-junit5</artifactId>
        <version>${archunit.version}</version>
      </dependency>
      <dependency>
        <groupId>io.grpc</groupId>
        <artifactId>grpc-bom</artifactId>
        <version>${grpc.java.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>com.fasterxml.jackson</groupId>
        <artifactId>jackson-bom</artifactId>
        <version>${jackson.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.netty</groupId>
        <artifactId>netty-bom</artifactId>
        <version>${netty.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.junit</groupId>
        <artifactId>junit-bom</artifactId>
        <version>${junit.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <resources>
      <resource>
        <directory>src/main/resources</directory>
      </resource>
      <!-- A feature keeps its other files beside its sources. The module protocol has its messages. -->
      <resource>
        <directory>src/main/java</directory>
        <excludes>
          <exclude>**/*.java</exclude>
          <exclude>**/*.proto</exclude>
        </excludes>
      </resource>
    </resources>
    <pluginManagement>
      <plugins>
        <plugin>
          <!-- mvn -N versions:display-property-updates lists newer dependencies. -->
          <groupId>org.codehaus.mojo</groupId>
          <artifactId>versions-maven-plugin</artifactId>
          <version>2.26.1</version>
          <configuration>
            <ruleSet>
              <ignoreVersions>
                <ignoreVersion>
                  <type>regex</type>
                  <version>(?i).*[-.](alpha|beta|m|rc)-?\d*.*</version>
                </ignoreVersion>
              </ignoreVersions>
            </ruleSet>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-clean-plugin</artifactId>
          <version>3.5.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-resources-plugin</artifactId>
          <version>3.5.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-jar-plugin</artifactId>
          <version>3.5.1</version>
          <executions>
            <!-- A module binds this execution to a phase if the tests of other modules use its fixtures. -->
            <execution>
              <id>fixtures</id>
              <goals>
                <goal>test-jar</goal>
              </goals>
              <phase>none</phase>
              <configuration>
                <skip>false</skip>
                <!-- Maven resolves it even with -Dmaven.test.skip -->
                <includes>
                  <include>io/**/*.class</include>
                  <include>META-INF/services/**</include>
                </includes>
                <excludes>
                  <exclude>**/*Test.class</exclude>
                  <exclude>**/*Test$*.class</exclude>
                </excludes>
              </configuration>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-install-plugin</artifactId>
          <version>3.2.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-dependency-plugin</artifactId>
          <version>3.11.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-antrun-plugin</artifactId>
          <version>3.2.0</version>
          <executions>
            <!-- A module binds this execution to a phase if a launcher in bin/ runs the jars in its directory ${dist}. -->
            <execution>
              <id>launcher-files</id>
              <goals>
                <goal>run</goal>
              </goals>
              <phase>none</phase>
              <configuration>
                <target>
                  <!-- All of lib/ is on the class path, where the jars of an earlier version would come first. -->
                  <delete>
                    <fileset dir="${dist}/lib" excludes="*-${project.version}.jar" includes="actd-*.jar"/>
                  </delete>
                  <!-- The launchers rebuild if this file differs from the output of print_sources in build.sh. -->
                  <property location=".." name="root"/>
                  <property name="program.modules" value="protocol|raft|persistence|state-machine|actors|requests|grpc-api|extensions|node|cli"/>
                  <sort id="sources">
                    <fileset defaultexcludes="false" dir="${root}" includes="pom.xml */pom.xml */src/main/">
                      <patternset excludes="*/src/main/scripts/ **/.DS_Store"/>
                      <filename regex="^(pom.xml|(${program.modules})/)"/>
                    </fileset>
                  </sort>
                  <pathconvert pathsep=" " property="names" refid="sources">
                    <map from="${root}/" to=""/>
                  </pathconvert>
                  <concat binary="true" destfile="${dist}/sources">
                    <string value="${names} "/>
                    <resources refid="sources"/>
                  </concat>
                </target>
              </configuration>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>org.codehaus.mojo</groupId>
          <artifactId>exec-maven-plugin</artifactId>
          <version>3.8.1</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-shade-plugin</artifactId>
          <version>3.6.2</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-javadoc-plugin</artifactId>
          <version>3.12.0</version>
          <configuration>
            <quiet>true</quiet>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-source-plugin</artifactId>
          <version>3.5.0</version>
        </plugin>
        <plugin>
          <groupId>io.github.ascopes</groupId>
          <artifactId>protobuf-maven-plugin</artifactId>
          <version>5.1.14</version>
        </plugin>
        <plugin>
          <groupId>org.apache.pekko</groupId>
          <artifactId>pekko-grpc-maven-plugin</artifactId>
          <version>${pekko.grpc.plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-failsafe-plugin</artifactId>
          <version>${surefire.version}</version>
          <configuration>
            <argLine>${test.args}</argLine>
            <environmentVariables>
              <ACTD_NO_REBUILD>1</ACTD_NO_REBUILD>
              <ACTD_JAVA_OPTS>${test.jit.args} ${test.member.args}</ACTD_JAVA_OPTS>
            </environmentVariables>
            <excludedGroups>${excluded.tags}</excludedGroups>
            <forkCount>${module.forks}</forkCount>
            <forkedProcessTimeoutInSeconds>${test.timeout.seconds}</forkedProcessTimeoutInSeconds>
            <runOrder>alphabetical</runOrder>
            <useManifestOnlyJar>false</useManifestOnlyJar>
            <enableOutErrElements>false</enableOutErrElements>
            <statelessTestsetReporter implementation="org.apache.maven.plugin.surefire.extensions.junit5.JUnit5Xml30StatelessReporter">
              <usePhrasedTestCaseMethodName>true</usePhrasedTestCaseMethodName>
            </statelessTestsetReporter>
          </configuration>
        </plugin>
        <plugin>
          <groupId>com.diffplug.spotless</groupId>
          <artifactId>spotless-maven-plugin</artifactId>
          <version>3.12.0</version>
          <configuration>
            <java>
              <includes>
                <include>src/*/java/**/*.java</include>
              </includes>
              <palantirJavaFormat>
                <!-- The version defines the style: a later one wraps many lines differently. -->
                <version>2.81.0</version>
                <formatJavadoc>true</formatJavadoc>
              </palantirJavaFormat>
              <removeUnusedImports/>
            </java>
            <pom>
              <sortPom>
                <expandEmptyElements>false</expandEmptyElements>
                <indentAttribute>schemaLocation</indentAttribute>
                <quiet>true</quiet>
              </sortPom>
            </pom>
          </configuration>
        </plugin>
        <!-- It checks what the formatter leaves open. -->
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-checkstyle-plugin</artifactId>
          <version>3.6.0</version>
          <configuration>
            <sourceDirectories>
              <directory>src/main/java</directory>
              <directory>src/test/java</directory>
            </sourceDirectories>
            <includeResources>false</includeResources>
            <includeTestResources>false</includeTestResources>
            <checkstyleRules>
              <module name="Checker">
                <module name="LineLength">
                  <property name="max" value="120"/>
                  <!-- The formatter does not split string literals. -->
                  <property name="ignorePattern" value="^[^*]*\x22"/>
                </module>
                <module name="TreeWalker">
                  <module name="NeedBraces">
                    <property name="allowSingleLineStatement" value="true"/>
                  </module>
                  <!-- NeedBraces does not allow a single line after "else if". -->
                  <module name="SuppressionXpathSingleFilter">
                    <property name="query" value="//LITERAL_ELSE/LITERAL_IF"/>
                  </module>
                  <!-- A switch reads as a table, so it counts once. NPathComplexity also covers what its cases contain. -->
                  <module name="CyclomaticComplexity">
                    <property name="max" value="15"/>
                    <property name="switchBlockAsSingleDecisionPoint" value="true"/>
                  </module>
                  <module name="NPathComplexity">
                    <property name="max" value="1000"/>
                  </module>
                  <!-- The JDK and the generated messages do not count. A package does not include those below it. -->
                  <module name="ClassFanOutComplexity">
                    <property name="max" value="55"/>
                    <property name="excludedPackages" value="java.io, java.net, java.nio, java.nio.file, java.time, java.util, java.util.concurrent, java.util.concurrent.atomic, java.util.function, io.actd.protocol.api, io.actd.protocol.auth, io.actd.protocol.election, io.actd.protocol.extension, io.actd.protocol.health, io.actd.protocol.join, io.actd.protocol.lock, io.actd.protocol.mvcc, io.actd.protocol.peer"/>
                  </module>
                </module>
                <!-- The limits on complexity apply neither to tests nor to the modules in testing. -->
                <module name="SuppressionSingleFilter">
                  <property name="checks" value="Complexity"/>
                  <property name="files" value="\Wsrc\Wtest\W|\Wtesting\W\w+\Wsrc\W"/>
                </module>
                <!-- A line of a text block cannot be wrapped. -->
                <module name="SuppressWithPlainTextCommentFilter">
                  <property name="offCommentFormat" value="\x22{3}$"/>
                  <property name="onCommentFormat" value="\x22{3}[;,.)]"/>
                  <property name="checkFormat" value="LineLength"/>
                </module>
              </module>
            </checkstyleRules>
          </configuration>
          <dependencies>
            <dependency>
              <groupId>com.puppycrawl.tools</groupId>
              <artifactId>checkstyle</artifactId>
              <version>14.6.0</version>
            </dependency>
          </dependencies>
        </plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
        <version>3.8.0</version>
        <inherited>false</inherited>
        <executions>
          <execution>
            <goals>
              <goal>enforce</goal>
            </goals>
            <configuration>
              <rules>
                <requireJavaVersion>
                  <version>25</version>
                  <message>The build requires JDK 25 or newer. Install one, and set JAVA_HOME to its directory.</message>
                </requireJavaVersion>
                <requireMavenVersion>
                  <version>3.10</version>
                </requireMavenVersion>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>3.16.0</version>
        <configuration>
          <parameters>true</parameters>
          <showWarnings>true</showWarnings>
          <compilerArgs>
            <arg>-Xlint:all,-processing,-serial,-classfile,-try</arg>
            <arg>-Werror</arg>
          </compilerArgs>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <version>${surefire.version}</version>
        <configuration>
          <argLine>${test.args}</argLine>
          <environmentVariables>
            <ACTD_NO_REBUILD>1</ACTD_NO_REBUILD>
            <ACTD_JAVA_OPTS>${test.jit.args} ${test.member.args}</ACTD_JAVA_OPTS>
          </environmentVariables>
          <excludedGroups>${excluded.tags}</excludedGroups>
          <forkCount>${module.forks}</forkCount>
          <forkedProcessTimeoutInSeconds>${test.timeout.seconds}</forkedProcessTimeoutInSeconds>
          <runOrder>alphabetical</runOrder>
          <useManifestOnlyJar>false</useManifestOnlyJar>
          <enableOutErrElements>false</enableOutErrElements>
          <statelessTestsetReporter implementation="org.apache.maven.plugin.surefire.extensions.junit5.JUnit5Xml30StatelessReporter">
            <usePhrasedTestCaseMethodName>true</usePhrasedTestCaseMethodName>
          </statelessTestsetReporter>
        </configuration>
      </plugin>
      <plugin>
        <groupId>com.diffplug.spotless</groupId>
        <artifactId>spotless-maven-plugin</artifactId>
      </plugin>
      <!-- After the phase that bin/actd runs, and before the artifacts are signed and installed. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-source-plugin</artifactId>
        <executions>
          <execution>
            <id>sources</id>
            <goals>
              <goal>jar-no-fork</goal>
            </goals>
            <phase>post-integration-test</phase>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- mvn -Prelease -DskipTests clean deploy writes a release to deploy/target/release. It installs and uploads nothing. -->
    <profile>
      <id>release</id>
      <modules>
        <module>deploy</module>
      </modules>
      <properties>
        <maven.install.skip>true</maven.install.skip>
        <maven.javadoc.skip>${maven.deploy.skip}</maven.javadoc.skip>
        <staging.directory>${maven.multiModuleProjectDirectory}/target/staging</staging.directory>
      </properties>
      <build>
        <resources>
          <resource>
            <targetPath>META-INF</targetPath>
            <directory>${maven.multiModuleProjectDirectory}</directory>
            <includes>
              <include>LICENSE</include>
              <include>NOTICE</include>
            </includes>
          </resource>
        </resources>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-deploy-plugin</artifactId>
            <version>3.2.0</version>
            <configuration>
              <altDeploymentRepository>staging::file://${staging.directory}</altDeploymentRepository>
            </configuration>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-javadoc-plugin</artifactId>
            <executions>
              <execution>
                <id>javadoc</id>
                <goals>
                  <goal>jar</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <!-- Signs the Maven artifacts with the key in the variables MAVEN_GPG_KEY and MAVEN_GPG_PASSPHRASE. -->
    <profile>
      <id>sign</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-gpg-plugin</artifactId>
            <version>3.2.8</version>
            <configuration>
              <signer>bc</signer>
              <skip>${maven.deploy.skip}</skip>
            </configuration>
            <executions>
              <execution>
                <id>sign</id>
                <goals>
                  <goal>sign</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <!-- Also runs the tests tagged slow. -->
    <profile>
      <id>slow</id>
      <properties>
        <excluded.tags>nightly</excluded.tags>
        <small.module.forks>${test.forks}</small.module.forks>
        <test.timeout.seconds>4200</test.timeout.seconds>
        <test.kill.minutes>71</test.kill.minutes>
      </properties>
    </profile>
    <!-- Runs all tests, at their full size. -->
    <profile>
      <id>nightly</id>
      <properties>
        <excluded.tags>none</excluded.tags>
        <small.module.forks>${test.forks}</small.module.forks>
        <test.timeout.seconds>18000</test.timeout.seconds>
        <test.kill.minutes>301</test.kill.minutes>
        <test.size.args>-Dactd.fullSize=true</test.size.args>
      </properties>
    </profile>
    <!-- Error Prone and NullAway as errors. ./check turns this profile on. -->
    <profile>
      <id>quality</id>
      <properties>
        <errorprone.generated>-XepDisableWarningsInGeneratedCode -XepExcludedPaths:.*/target/generated-sources/.*</errorprone.generated>
        <errorprone.off>${off.javadoc} ${off.style} ${off.time} ${off.concurrency} ${off.apis} ${off.idioms}</errorprone.off>
        <off.javadoc>-Xep:MissingSummary:OFF -Xep:InvalidBlockTag:OFF -Xep:EmptyBlockTag:OFF -Xep:NotJavadoc:OFF</off.javadoc>
        <off.style>-Xep:StatementSwitchToExpressionSwitch:OFF -Xep:InlineMeSuggester:OFF -Xep:UnnamedVariable:OFF -Xep:RefactorSwitch:OFF</off.style>
        <off.time>-Xep:JavaDurationGetSecondsToToSeconds:OFF -Xep:JavaUtilDate:OFF</off.time>
        <off.concurrency>-Xep:FutureReturnValueIgnored:OFF -Xep:Immutable:OFF</off.concurrency>
        <off.apis>-Xep:StringSplitter:OFF -Xep:AddressSelection:OFF -Xep:ListRemoveAmbiguous:OFF</off.apis>
        <off.idioms>-Xep:BoxingComparator:OFF -Xep:MixedMutabilityReturnType:OFF -Xep:ExposedPrivateType:OFF</off.idioms>
        <nullaway.args>-Xep:NullAway:ERROR ${nullaway.mode} ${nullaway.fields}</nullaway.args>
        <nullaway.mode>-XepOpt:NullAway:OnlyNullMarked=true -XepOpt:NullAway:JSpecifyMode=false</nullaway.mode>
        <nullaway.fields>-XepOpt:NullAway:ExcludedFieldAnnotations=org.junit.jupiter.api.io.TempDir</nullaway.fields>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-compiler-plugin</artifactId>
            <configuration>
              <fork>${javac.fork}</fork>
              <compilerArgs combine.children="append">
                <arg>-XDcompilePolicy=simple</arg>
                <arg>--should-stop=ifError=FLOW</arg>
                <arg>-XDaddTypeAnnotationsToSymbol=true</arg>
                <!-- Later options override earlier ones. A forked javac accepts no line break in an argument. -->
                <arg>-Xplugin:ErrorProne ${errorprone.generated} ${nullaway.args} ${errorprone.off}</arg>
                <!-- A module is compiled before javac's own code is worth a second compiler and a second collector. -->
                <arg>-J-XX:TieredStopAtLevel=1</arg>
                <arg>-J-XX:+UseSerialGC</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.api=ALL-UNNAMED</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.file=ALL-UNNAMED</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.main=ALL-UNNAMED</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.model=ALL-UNNAMED</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.parser=ALL-UNNAMED</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.processing=ALL-UNNAMED</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.tree=ALL-UNNAMED</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.util=ALL-UNNAMED</arg>
                <arg>-J--add-opens=jdk.compiler/com.sun.tools.javac.code=ALL-UNNAMED</arg>
                <arg>-J--add-opens=jdk.compiler/com.sun.tools.javac.comp=ALL-UNNAMED</arg>
              </compilerArgs>
              <annotationProcessorPaths>
                <path>
                  <groupId>com.google.errorprone</groupId>
                  <artifactId>error_prone_core</artifactId>
                  <version>${errorprone.version}</version>
                </path>
                <path>
                  <groupId>com.uber.nullaway</groupId>
                  <artifactId>nullaway</artifactId>
                  <version>${nullaway.version}</version>
                </path>
              </annotationProcessorPaths>
            </configuration>
            <executions>
              <!-- Tests are compiled with javac's own warnings only. -->
              <execution>
                <id>default-testCompile</id>
                <configuration>
                  <compilerArgs combine.self="override">
                    <arg>-J-XX:TieredStopAtLevel=1</arg>
                    <arg>-J-XX:+UseSerialGC</arg>
                    <arg>-Xlint:all,-processing,-serial,-classfile,-try,-path</arg>
                    <arg>-Werror</arg>
                  </compilerArgs>
                  <annotationProcessorPaths combine.self="override"/>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
