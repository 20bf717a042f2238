<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
    xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.actd</groupId>
    <artifactId>actd-parent</artifactId>
    <version>0.7.0</version>
  </parent>
  <artifactId>actd-protocol</artifactId>
  <name>actd protocol</name>
  <description>The contracts in protobuf: the client API of etcd, the replicated command, on-disk messages</description>
  <properties>
    <!-- The jar of the client contains classes of this module. -->
    <maven.compiler.release>${client.java.release}</maven.compiler.release>
    <module.forks>${small.module.forks}</module.forks>
    <!-- Has the .proto files of this module and of all features. They import each other by their bare names. -->
    <proto.directory>${project.build.directory}/all-protos</proto.directory>
  </properties>

  <dependencies>
    <dependency>
      <groupId>org.apache.pekko</groupId>
      <artifactId>pekko-grpc-runtime_${scala.binary.version}</artifactId>
    </dependency>
    <dependency>
      <groupId>org.apache.pekko</groupId>
      <artifactId>pekko-stream_${scala.binary.version}</artifactId>
    </dependency>
    <dependency>
      <groupId>org.apache.pekko</groupId>
      <artifactId>pekko-http_${scala.binary.version}</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.protobuf</groupId>
      <artifactId>protobuf-java</artifactId>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-protobuf</artifactId>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-stub</artifactId>
    </dependency>
    <dependency>
      <groupId>org.bouncycastle</groupId>
      <artifactId>bcpkix-jdk18on</artifactId>
    </dependency>
    <!-- PEM files -->
    <dependency>
      <groupId>com.google.guava</groupId>
      <artifactId>guava</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.code.gson</groupId>
      <artifactId>gson</artifactId>
    </dependency>
    <!-- service instances; the client has no Jackson -->
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.pekko</groupId>
        <artifactId>pekko-grpc-maven-plugin</artifactId>
        <configuration>
          <language>Java</language>
          <generateClient>false</generateClient>
          <generateServer>true</generateServer>
          <protoPaths>
            <protoPath>${proto.directory}</protoPath>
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
        <!-- grpc-java's stubs (KVGrpc and so on), for clients that have no ActorSystem. -->
        <groupId>io.github.ascopes</groupId>
        <artifactId>protobuf-maven-plugin</artifactId>
        <configuration>
          <protoc>${protobuf.version}</protoc>
          <sourceDirectories>
            <sourceDirectory>${proto.directory}</sourceDirectory>
          </sourceDirectories>
          <javaEnabled>false</javaEnabled>
          <ignoreProjectDependencies>true</ignoreProjectDependencies>
          <plugins>
            <plugin kind="binary-maven">
              <groupId>io.grpc</groupId>
              <artifactId>protoc-gen-grpc-java</artifactId>
              <version>${grpc.java.version}</version>
            </plugin>
          </plugins>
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
        <!-- The generators rewrite every file. An unchanged file gets its earlier time back, so that it is not compiled again. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>collect-protos</id>
            <goals>
              <goal>run</goal>
            </goals>
            <phase>initialize</phase>
            <configuration>
              <target>
                <delete dir="${proto.directory}"/>
                <copy preservelastmodified="true" todir="${proto.directory}">
                  <fileset dir="src/main/proto"/>
                </copy>
                <copy flatten="true" preservelastmodified="true" todir="${proto.directory}">
                  <fileset dir="../extensions/src/main/java" includes="**/*.proto"/>
                </copy>
                <!-- options.proto imports it. The copy in pekko-grpc's plugin is too old for optional fields. -->
                <unzip dest="${proto.directory}" src="${com.google.protobuf:protobuf-java:jar}">
                  <patternset includes="google/protobuf/descriptor.proto"/>
                </unzip>
              </target>
            </configuration>
          </execution>
          <execution>
            <id>keep-timestamps</id>
            <goals>
              <goal>run</goal>
            </goals>
            <phase>process-sources</phase>
            <configuration>
              <target>
                <property location="${project.build.directory}/generated-sources" name="generated"/>
                <property location="${project.build.directory}/previous-sources" name="previous"/>
                <!-- protobuf-java has the classes of descriptor.proto. -->
                <delete dir="${generated}/pekko-grpcjava/com"/>
                <copy overwrite="true" todir="${previous}">
                  <fileset dir="${generated}" includes="**/*.java">
                    <different targetdir="${previous}"/>
                  </fileset>
                </copy>
                <touch>
                  <fileset dir="${previous}" includes="**/*.java">
                    <present targetdir="${generated}"/>
                  </fileset>
                  <globmapper from="*" to="${generated}/*"/>
                </touch>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <!-- Nearly all of this module is generated. -->
          <compilerArgs combine.self="override">
            <arg>-Xlint:none</arg>
          </compilerArgs>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
