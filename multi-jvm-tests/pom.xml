<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
    xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.actd</groupId>
    <artifactId>actd-parent</artifactId>
    <version>0.7.0</version>
  </parent>
  <artifactId>actd-multi-jvm-tests</artifactId>
  <name>actd multi-jvm-tests</name>
  <description>Real processes under real clients and real faults</description>

  <properties>
    <maven.deploy.skip>true</maven.deploy.skip>
    <!-- actd: the packaged product. etcd: the etcd of testing/bench/get-etcd, to check the tests themselves. -->
    <target>actd</target>
    <actd.command>${project.basedir}/../bin/actd</actd.command>
    <!-- The heap holds all responses that the clients received, until the checkers have read them. -->
    <test.gc.args>-Xmx2g</test.gc.args>
    <test.module.args>-Dtarget=${target} "-Dactd.command=${actd.command}"</test.module.args>
    <module.forks>${small.module.forks}</module.forks>
  </properties>

  <dependencies>
    <!-- The tests run the launchers, so a parallel build must package the programs first. -->
    <dependency>
      <groupId>io.actd</groupId>
      <artifactId>actd-cli</artifactId>
      <version>${project.version}</version>
      <type>pom</type>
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
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.yaml</groupId>
      <artifactId>snakeyaml</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>info.picocli</groupId>
      <artifactId>picocli</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.etcd</groupId>
      <artifactId>jetcd-core</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.nimbusds</groupId>
      <artifactId>nimbus-jose-jwt</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.seleniumhq.selenium</groupId>
      <artifactId>selenium-chrome-driver</artifactId>
      <version>${selenium.version}</version>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <!-- This module has only tests, so there is no target/classes. -->
        <configuration>
          <compilerArgs combine.children="append">
            <arg>-Xlint:-path</arg>
          </compilerArgs>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <!-- The long classes are in the subpackages. They begin first, so that both JVMs end at about the same time. -->
          <runOrder>reversealphabetical</runOrder>
        </configuration>
        <executions>
          <execution>
            <id>shared</id>
            <goals>
              <goal>integration-test</goal>
              <goal>verify</goal>
            </goals>
            <configuration>
              <excludedGroups>${excluded.tags},isolated</excludedGroups>
            </configuration>
          </execution>
          <!-- These tests need the whole machine. -->
          <execution>
            <id>isolated</id>
            <goals>
              <goal>integration-test</goal>
            </goals>
            <configuration>
              <groups>isolated</groups>
              <forkCount>1</forkCount>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
