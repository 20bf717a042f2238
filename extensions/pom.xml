<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.actd</groupId><artifactId>actd-parent</artifactId><version>0.4.0</version></parent>
  <artifactId>actd-extensions</artifactId>
  <name>actd extensions</name>
  <description>The features that etcd does not have, each in a package of its own</description>

  <dependencies>
    <dependency><groupId>io.actd</groupId><artifactId>actd-grpc-api</artifactId></dependency>
    <dependency><groupId>dnsjava</groupId><artifactId>dnsjava</artifactId></dependency>
    <dependency><groupId>com.google.guava</groupId><artifactId>guava</artifactId></dependency>
    <dependency><groupId>com.github.ben-manes.caffeine</groupId><artifactId>caffeine</artifactId></dependency>
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-databind</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-codec-http</artifactId></dependency>
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-netty-shaded</artifactId></dependency>
    <!-- Kubernetes objects are read from CBOR and shown as YAML. -->
    <dependency><groupId>com.fasterxml.jackson.dataformat</groupId><artifactId>jackson-dataformat-cbor</artifactId></dependency>
    <dependency><groupId>org.yaml</groupId><artifactId>snakeyaml</artifactId></dependency>
    <!-- JavaScript for the web console. ConsoleEndpoint names their files, with these versions. -->
    <dependency><groupId>org.mvnpm</groupId><artifactId>htm</artifactId><version>3.1.1</version><scope>runtime</scope></dependency>
    <dependency><groupId>org.webjars.npm</groupId><artifactId>codemirror</artifactId><version>5.65.19</version><scope>runtime</scope></dependency>
    <dependency><groupId>org.webjars.npm</groupId><artifactId>uplot</artifactId><version>1.6.30</version><scope>runtime</scope></dependency>
    <dependency><groupId>org.webjars.npm</groupId><artifactId>diff</artifactId><version>5.1.0</version><scope>runtime</scope></dependency>
    <dependency><groupId>io.actd</groupId><artifactId>actd-testkit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.actd</groupId><artifactId>actd-persistence</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.actd</groupId><artifactId>actd-state-machine</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.actd</groupId><artifactId>actd-actors</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.actd</groupId><artifactId>actd-grpc-api</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-actor-testkit-typed_${scala.binary.version}</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java-util</artifactId><scope>test</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin><artifactId>maven-jar-plugin</artifactId><executions><execution><id>fixtures</id><phase>package</phase></execution></executions></plugin>
    </plugins>
  </build>
</project>
