<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.actd</groupId><artifactId>actd-parent</artifactId><version>0.4.0</version></parent>
  <artifactId>actd-node</artifactId>
  <name>actd node</name>
  <description>One process: flags, start-up and shutdown, metrics, logs; the launcher</description>

  <properties>
    <!-- What bin/actd runs: jars in lib/, and the AOT cache that makes it start fast. -->
    <dist>${project.build.directory}/actd</dist>
  </properties>

  <dependencies>
    <dependency><groupId>io.actd</groupId><artifactId>actd-extensions</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-slf4j_${scala.binary.version}</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-management-cluster-http_${scala.binary.version}</artifactId></dependency>
    <!-- Reads PEM files, which Java does not; makes self-signed certificates. -->
    <dependency><groupId>org.bouncycastle</groupId><artifactId>bcpkix-jdk18on</artifactId></dependency>
    <dependency><groupId>com.google.guava</groupId><artifactId>guava</artifactId></dependency> <!-- parses IP addresses without DNS -->
    <dependency><groupId>io.netty</groupId><artifactId>netty-handler</artifactId></dependency>
    <!-- OpenSSL for the client ports. Elsewhere the JDK's TLS is used. -->
    <dependency><groupId>io.netty</groupId><artifactId>netty-tcnative-boringssl-static</artifactId><classifier>linux-x86_64</classifier><scope>runtime</scope></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-tcnative-boringssl-static</artifactId><classifier>linux-aarch_64</classifier><scope>runtime</scope></dependency>
    <!-- The runtime of Pekko gRPC brings the others. -->
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-stub</artifactId></dependency>
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-databind</artifactId></dependency> <!-- JSON in logs and flags -->
    <dependency><groupId>io.opentelemetry</groupId><artifactId>opentelemetry-exporter-otlp</artifactId></dependency>
    <dependency>
      <groupId>io.opentelemetry</groupId><artifactId>opentelemetry-exporter-sender-grpc-managed-channel</artifactId><scope>runtime</scope>
    </dependency>
    <dependency><groupId>dnsjava</groupId><artifactId>dnsjava</artifactId></dependency> <!-- the wire format of DNS -->
    <dependency><groupId>org.yaml</groupId><artifactId>snakeyaml</artifactId></dependency> <!-- reads the configuration file -->
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <!-- For bin/actd. An application that embeds a member has its own SLF4J provider. -->
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><optional>true</optional></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>jul-to-slf4j</artifactId><optional>true</optional></dependency>

    <!-- The libraries above ask for other versions of these. The parent's dependencyManagement does not apply to a project that depends on
         this one; there the nearest declaration wins. ConsumerIT compares such a project's class path with that of bin/actd. -->
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-actor-typed_${scala.binary.version}</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-cluster_${scala.binary.version}</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-cluster-sharding_${scala.binary.version}</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-cluster-typed_${scala.binary.version}</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-http_${scala.binary.version}</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-http-core_${scala.binary.version}</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-http-spray-json_${scala.binary.version}</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-persistence-typed_${scala.binary.version}</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-remote_${scala.binary.version}</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-stream_${scala.binary.version}</artifactId></dependency>
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-core</artifactId></dependency>
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-netty-shaded</artifactId></dependency>
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-protobuf</artifactId></dependency>

    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-actor-testkit-typed_${scala.binary.version}</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.actd</groupId><artifactId>actd-testkit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.actd</groupId><artifactId>actd-extensions</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.actd</groupId><artifactId>actd-persistence</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.actd</groupId><artifactId>actd-state-machine</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.actd</groupId><artifactId>actd-grpc-api</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.etcd</groupId><artifactId>jetcd-core</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit-junit5</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-jar-plugin</artifactId>
        <configuration><outputDirectory>${dist}/lib</outputDirectory></configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>jars</id>
            <phase>package</phase>
            <goals><goal>copy-dependencies</goal></goals>
            <configuration>
              <outputDirectory>${dist}/lib</outputDirectory>
              <includeScope>runtime</includeScope>
              <silent>true</silent>
            </configuration>
          </execution>
          <!-- Otherwise every start unpacks the storage engine and, under systemd, the epoll transport into the temporary directory, which may be read-only. -->
          <execution>
            <id>native</id>
            <phase>package</phase>
            <goals><goal>unpack-dependencies</goal></goals>
            <configuration>
              <outputDirectory>${dist}/native</outputDirectory>
              <!-- A marker makes Maven skip the unpacking, so a rebuild must delete it together with the files. -->
              <markersDirectory>${dist}/markers</markersDirectory>
              <includeArtifactIds>leveldbjni-linux64,rocksdbjni,grpc-netty-shaded</includeArtifactIds>
              <includes>**/libleveldbjni.so,librocksdbjni-linux64*,librocksdbjni-linux-aarch64*,librocksdbjni-osx-*,**/*_native_epoll_*.so</includes>
              <fileMappers>
                <fileMapper implementation="org.codehaus.plexus.components.io.filemappers.FlattenFileMapper" />
              </fileMappers>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-antrun-plugin</artifactId>
        <executions><execution><id>launcher-files</id><phase>package</phase></execution></executions>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId><artifactId>exec-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>train</id>
            <phase>package</phase>
            <goals><goal>exec</goal></goals>
            <configuration>
              <skip>${aot.skip}</skip>
              <executable>sh</executable>
              <arguments><argument>${project.basedir}/src/main/scripts/train.sh</argument><argument>${dist}</argument></arguments>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
