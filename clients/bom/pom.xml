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
  <artifactId>actd-bom</artifactId>
  <packaging>pom</packaging>
  <name>actd BOM</name>
  <description>The versions of the artifacts of actd that applications use</description>

  <dependencyManagement>
    <dependencies>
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
        <artifactId>actd-node</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.actd</groupId>
        <artifactId>actd-pekko</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.actd</groupId>
        <artifactId>actd-pekko-persistence</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.actd</groupId>
        <artifactId>actd-pekko-embedded</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.actd</groupId>
        <artifactId>actd-pekko-grpc</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.actd</groupId>
        <artifactId>actd-akka</artifactId>
        <version>${project.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <plugins>
      <plugin>
        <!-- The published POM has no parent, which would impose its versions of Pekko, Netty and other libraries on an application. -->
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>flatten-maven-plugin</artifactId>
        <version>1.10.2</version>
        <executions>
          <execution>
            <id>flatten</id>
            <goals>
              <goal>flatten</goal>
            </goals>
            <phase>process-resources</phase>
            <configuration>
              <flattenMode>bom</flattenMode>
              <pomElements>
                <dependencies>remove</dependencies>
                <properties>remove</properties>
              </pomElements>
              <outputDirectory>${project.build.directory}</outputDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
