<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
    xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.actd</groupId>
    <artifactId>actd-parent</artifactId>
    <version>0.7.0</version>
  </parent>
  <artifactId>actd-raft</artifactId>
  <name>actd raft</name>
  <description>The Raft core: events in, effects out. JDK only.</description>
  <properties>
    <module.forks>${small.module.forks}</module.forks>
  </properties>
  <dependencies/>
</project>
