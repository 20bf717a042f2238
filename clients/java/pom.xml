<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.actd</groupId><artifactId>actd-parent</artifactId><version>0.4.0</version><relativePath>../../pom.xml</relativePath></parent>
  <artifactId>actd-client</artifactId>
  <name>actd client</name>
  <description>A client of actd and etcd for Java, and recipes: locks, elections, queues. One jar without dependencies</description>
  <properties>
    <maven.compiler.release>${client.java.release}</maven.compiler.release>
    <doclint>all,-missing</doclint>
    <maven.javadoc.failOnWarnings>true</maven.javadoc.failOnWarnings>
  </properties>
  <dependencies>
    <dependency>
      <groupId>io.actd</groupId><artifactId>actd-protocol</artifactId>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java</artifactId></dependency>
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-api</artifactId></dependency>
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-netty-shaded</artifactId></dependency>
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-protobuf</artifactId></dependency>
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-stub</artifactId></dependency>
    <dependency><groupId>org.bouncycastle</groupId><artifactId>bcpkix-jdk18on</artifactId></dependency> <!-- reads private keys -->
    <dependency><groupId>com.google.guava</groupId><artifactId>guava</artifactId></dependency> <!-- gRPC needs it too -->
    <dependency><groupId>com.google.code.gson</groupId><artifactId>gson</artifactId></dependency> <!-- gRPC needs it too -->
    <dependency><groupId>io.actd</groupId><artifactId>actd-node</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.actd</groupId><artifactId>actd-testkit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <!-- Applications have their own versions of gRPC, protobuf and Guava, so those of the client are moved into its package. -->
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-shade-plugin</artifactId>
        <executions>
          <execution>
            <id>shade</id>
            <phase>package</phase>
            <goals><goal>shade</goal></goals>
            <configuration>
              <minimizeJar>true</minimizeJar>
              <dependencyReducedPomLocation>${project.build.directory}/pom.xml</dependencyReducedPomLocation>
              <artifactSet>
                <excludes>
                  <exclude>org.jspecify:*</exclude>
                  <!-- Annotations for compilers, which are not needed at run time. -->
                  <exclude>com.google.code.findbugs:*</exclude>
                  <exclude>com.google.errorprone:*</exclude>
                  <exclude>com.google.android:*</exclude>
                  <exclude>com.google.j2objc:*</exclude>
                  <exclude>org.codehaus.mojo:*</exclude>
                </excludes>
              </artifactSet>
              <relocations>
                <relocation><pattern>io.actd.protocol</pattern><shadedPattern>io.actd.client.shaded.protocol</shadedPattern></relocation>
                <relocation><pattern>io.grpc</pattern><shadedPattern>io.actd.client.shaded.grpc</shadedPattern></relocation>
                <relocation><pattern>io.perfmark</pattern><shadedPattern>io.actd.client.shaded.perfmark</shadedPattern></relocation>
                <relocation><pattern>com.google</pattern><shadedPattern>io.actd.client.shaded.google</shadedPattern></relocation>
                <relocation><pattern>org.bouncycastle</pattern><shadedPattern>io.actd.client.shaded.bouncycastle</shadedPattern></relocation>
              </relocations>
              <transformers><transformer implementation="org.apache.maven.plugins.shade.resource.ServicesResourceTransformer"/></transformers>
              <filters>
                <filter>
                  <artifact>*:*</artifact>
                  <excludes>
                    <exclude>META-INF/native/**</exclude>
                    <exclude>META-INF/native-image/**</exclude>
                    <exclude>META-INF/maven/**</exclude>
                    <exclude>META-INF/versions/**</exclude>
                    <exclude>META-INF/MANIFEST.MF</exclude>
                    <exclude>META-INF/services/reactor.*</exclude>
                    <exclude>module-info.class</exclude>
                    <exclude>**/*.proto</exclude>
                  </excludes>
                </filter>
                <filter>
                  <!-- gRPC finds these by name. -->
                  <artifact>io.grpc:grpc-core</artifact>
                  <includes><include>io/grpc/**</include><include>META-INF/services/**</include></includes>
                </filter>
                <filter>
                  <!-- The JDK does the cryptography, and the signatures do not cover this jar. -->
                  <artifact>org.bouncycastle:*</artifact>
                  <excludes>
                    <exclude>META-INF/**</exclude>
                    <exclude>**/*.properties</exclude>
                    <exclude>org/bouncycastle/crypto/**</exclude>
                    <exclude>org/bouncycastle/jcajce/provider/**</exclude>
                    <exclude>org/bouncycastle/pqc/**</exclude>
                  </excludes>
                </filter>
              </filters>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
