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
  <artifactId>actd-pekko-grpc</artifactId>
  <name>actd pekko grpc</name>
  <description>Clients of Pekko gRPC for all services of etcd and actd, with TLS and authentication</description>

  <properties>
    <maven.compiler.release>${client.java.release}</maven.compiler.release>
    <doclint>all,-missing</doclint>
    <maven.javadoc.failOnWarnings>true</maven.javadoc.failOnWarnings>
    <excludePackageNames>io.actd.protocol.*</excludePackageNames>
    <!-- As in actd-pekko. Applications use their own version. -->
    <pekko.version>1.2.1</pekko.version>
    <module.forks>${small.module.forks}</module.forks>
  </properties>

  <dependencies>
    <!-- Has the messages, the interfaces of the services and the .proto files. -->
    <dependency>
      <groupId>io.actd</groupId>
      <artifactId>actd-protocol</artifactId>
      <exclusions>
        <exclusion>
          <groupId>org.apache.pekko</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <!-- The runtime of Pekko gRPC declares the same four, so Maven takes either all of these versions or all of its own. -->
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-core</artifactId>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-netty-shaded</artifactId>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-protobuf</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.protobuf</groupId>
      <artifactId>protobuf-java</artifactId>
    </dependency>
    <dependency>
      <groupId>org.apache.pekko</groupId>
      <artifactId>pekko-grpc-runtime_${scala.binary.version}</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.pekko</groupId>
      <artifactId>pekko-discovery_${scala.binary.version}</artifactId>
      <version>${pekko.version}</version>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>io.actd</groupId>
      <artifactId>actd-junit5</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- actd-junit5 lacks the native library for an Intel Mac. -->
    <dependency>
      <groupId>org.rocksdb</groupId>
      <artifactId>rocksdbjni</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.actd</groupId>
      <artifactId>actd-testkit</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.pekko</groupId>
        <artifactId>pekko-grpc-maven-plugin</artifactId>
        <configuration>
          <language>Java</language>
          <generateClient>true</generateClient>
          <generateServer>false</generateServer>
          <protoPaths>
            <protoPath>${project.basedir}/../../protocol/target/all-protos</protoPath>
          </protoPaths>
        </configuration>
        <executions>
          <execution>
            <goals>
              <goal>generate</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- The generator also writes what actd-protocol already has. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>keep-clients</id>
            <goals>
              <goal>run</goal>
            </goals>
            <phase>process-sources</phase>
            <configuration>
              <target>
                <delete>
                  <fileset dir="${project.build.directory}/generated-sources/pekko-grpcjava" excludes="**/*ClientPowerApi.java">
                    <not>
                      <contains text="PekkoGrpcClient"/>
                    </not>
                  </fileset>
                </delete>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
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
