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
  <artifactId>actd-simulation</artifactId>
  <name>actd simulation</name>
  <description>Deterministic simulation of a whole cluster on one thread in virtual time</description>
  <!-- Most objects of a simulation are short-lived. -->
  <properties>
    <test.gc.args>-XX:+UseSerialGC -Xmn512m</test.gc.args>
    <maven.deploy.skip>true</maven.deploy.skip>
    <module.forks>${small.module.forks}</module.forks>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.actd</groupId>
      <artifactId>actd-node</artifactId>
    </dependency>
    <dependency>
      <groupId>io.actd</groupId>
      <artifactId>actd-testkit</artifactId>
    </dependency>
    <dependency>
      <groupId>io.actd</groupId>
      <artifactId>actd-persistence</artifactId>
      <type>test-jar</type>
    </dependency>
    <dependency>
      <groupId>io.actd</groupId>
      <artifactId>actd-state-machine</artifactId>
      <type>test-jar</type>
    </dependency>
    <dependency>
      <groupId>info.picocli</groupId>
      <artifactId>picocli</artifactId>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
    </dependency>
  </dependencies>
</project>
