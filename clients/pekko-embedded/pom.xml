<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
    xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.actd</groupId>
    <artifactId>actd-parent</artifactId>
    <version>0.7.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>actd-pekko-embedded</artifactId>
  <name>actd pekko embedded</name>
  <description>Runs the members of the store in the nodes of a Pekko cluster</description>

  <properties>
    <doclint>all,-missing</doclint>
    <maven.javadoc.failOnWarnings>true</maven.javadoc.failOnWarnings>
    <module.forks>${small.module.forks}</module.forks>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.actd</groupId>
      <artifactId>actd-node</artifactId>
      <!-- ConsumerIT limits the size of what an application gets. A member that needs the first one says so at its start. -->
      <exclusions>
        <exclusion>
          <groupId>org.rocksdb</groupId>
          <artifactId>rocksdbjni</artifactId>
        </exclusion>
        <!-- Only a member that is a process of its own notifies systemd. -->
        <exclusion>
          <groupId>io.netty</groupId>
          <artifactId>netty-transport-classes-epoll</artifactId>
        </exclusion>
        <exclusion>
          <groupId>io.netty</groupId>
          <artifactId>netty-transport-native-epoll</artifactId>
        </exclusion>
        <!-- By default, a member that requires client certificates uses the JDK's TLS anyway. -->
        <exclusion>
          <groupId>io.netty</groupId>
          <artifactId>netty-tcnative-boringssl-static</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.actd</groupId>
      <artifactId>actd-pekko-persistence</artifactId>
      <version>${project.version}</version>
    </dependency>
    <!-- actd-embedded.conf configures it. -->
    <dependency>
      <groupId>org.apache.pekko</groupId>
      <artifactId>pekko-cluster-sharding_${scala.binary.version}</artifactId>
    </dependency>
    <dependency>
      <groupId>io.actd</groupId>
      <artifactId>actd-testkit</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- For the tests on other platforms than Linux with glibc on x86-64. -->
    <dependency>
      <groupId>org.rocksdb</groupId>
      <artifactId>rocksdbjni</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <executions>
          <execution>
            <goals>
              <goal>integration-test</goal>
              <goal>verify</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
