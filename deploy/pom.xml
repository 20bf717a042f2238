<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.actd</groupId><artifactId>actd-parent</artifactId><version>0.1.0</version></parent>
  <artifactId>actd-release</artifactId>
  <packaging>pom</packaging>
  <name>actd release</name>
  <description>The release archive and its software bill of materials; built by mvn -Prelease package</description>

  <dependencies>
    <dependency><groupId>io.actd</groupId><artifactId>actd-node</artifactId></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId></dependency> <!-- optional in actd-node -->
    <dependency><groupId>io.actd</groupId><artifactId>actd-cli</artifactId><version>${project.version}</version></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.cyclonedx</groupId><artifactId>cyclonedx-maven-plugin</artifactId><version>2.9.1</version>
        <executions>
          <execution>
            <id>contents</id>
            <phase>package</phase>
            <goals><goal>makeBom</goal></goals>
            <configuration>
              <outputFormat>json</outputFormat>
              <outputName>bom</outputName>
              <includeTestScope>false</includeTestScope>
              <skipNotDeployed>false</skipNotDeployed>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId><artifactId>exec-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>archive</id>
            <phase>package</phase>
            <goals><goal>exec</goal></goals>
            <configuration>
              <executable>sh</executable>
              <arguments><argument>${project.basedir}/archive.sh</argument><argument>${project.version}</argument></arguments>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
