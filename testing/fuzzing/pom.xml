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
  <artifactId>actd-fuzzing</artifactId>
  <name>actd fuzzing</name>
  <description>Fuzz tests. They have their own module, so that Jazzer's agent shares no JVM with other tests.</description>
  <properties>
    <maven.deploy.skip>true</maven.deploy.skip>
    <test.module.args>-XX:+EnableDynamicAgentLoading -Djdk.attach.allowAttachSelf=true</test.module.args>
    <module.forks>${small.module.forks}</module.forks>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.actd</groupId>
      <artifactId>actd-node</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.actd</groupId>
      <artifactId>actd-cli</artifactId>
      <version>${project.version}</version>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.actd</groupId>
      <artifactId>actd-testkit</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.actd</groupId>
      <artifactId>actd-persistence</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.actd</groupId>
      <artifactId>actd-state-machine</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.actd</groupId>
      <artifactId>actd-extensions-tests</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <!-- The tools' readers of snapshots and backups need these two of the libraries that are excluded above. -->
    <dependency>
      <groupId>info.picocli</groupId>
      <artifactId>picocli</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.exceptionfactory.jagged</groupId>
      <artifactId>jagged-api</artifactId>
      <version>${jagged.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.google.protobuf</groupId>
      <artifactId>protobuf-java-util</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.code-intelligence</groupId>
      <artifactId>jazzer-junit</artifactId>
      <version>${jazzer.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.platform</groupId>
      <artifactId>junit-platform-console</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <testResources>
      <testResource>
        <directory>src/test/resources</directory>
      </testResource>
      <testResource>
        <directory>../../multi-jvm-tests/src/test/resources</directory>
        <includes>
          <include>pekko-application.json</include>
        </includes>
      </testResource>
    </testResources>
    <plugins>
      <!-- This module has only tests, so its directory of main classes is on the class path but does not exist. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <compilerArgs combine.children="append">
            <arg>-Xlint:-path</arg>
          </compilerArgs>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
