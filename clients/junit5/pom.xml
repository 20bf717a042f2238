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
  <artifactId>actd-junit5</artifactId>
  <name>actd junit5</name>
  <description>A real store for JUnit tests, and fault tests of an application in several JVMs</description>
  <properties>
    <maven.compiler.release>${client.java.release}</maven.compiler.release>
    <doclint>all,-missing</doclint>
    <maven.javadoc.failOnWarnings>true</maven.javadoc.failOnWarnings>
    <!-- Members run until their JVM has run all its tests, and these tests check that nothing is left of them. So each class gets a JVM. -->
    <reuseForks>false</reuseForks>
  </properties>
  <dependencies>
    <dependency>
      <groupId>io.actd</groupId>
      <artifactId>actd-client</artifactId>
    </dependency>
    <dependency>
      <groupId>io.actd</groupId>
      <artifactId>actd-testkit</artifactId>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <!-- This jar contains the jars of the server, which must not be on the class path of users. -->
    <dependency>
      <groupId>io.actd</groupId>
      <artifactId>actd-node</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter-api</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.platform</groupId>
      <artifactId>junit-platform-launcher</artifactId>
      <scope>provided</scope>
    </dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <!-- Copies the jars of the server into this jar. ConsumerIT checks that a user downloads at most 112 MB. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>server</id>
            <goals>
              <goal>run</goal>
            </goals>
            <phase>prepare-package</phase>
            <configuration>
              <target>
                <property location="../../node/target/actd/lib" name="lib"/>
                <property location="${project.build.outputDirectory}/META-INF/actd-server" name="bundle"/>
                <delete dir="${bundle}"/>
                <!-- These members use the JDK's TLS, and lack the features that call other gRPC servers. -->
                <copy todir="${bundle}">
                  <fileset dir="${lib}" excludes="*-boringssl-static-* *-epoll-* grpc-netty-* lz4-java-* proto-google-common-* rocksdbjni-*" includes="*.jar"/>
                </copy>
                <!-- Linux with glibc on x86-64 uses LevelDB. On the remaining platforms, the user adds the complete jar. -->
                <zip destfile="${bundle}/rocksdbjni-${rocksdb.version}.jar" modificationtime="01/01/2000 12:00 PM">
                  <zipfileset includes="org/ *-linux-aarch64.so *-osx-arm64.jnilib *-win64.dll" src="${lib}/rocksdbjni-${rocksdb.version}.jar"/>
                </zip>
                <!-- LZ4's implementation in Java is fast enough for tests. -->
                <zip destfile="${bundle}/lz4-java-${lz4.version}.jar" modificationtime="01/01/2000 12:00 PM">
                  <zipfileset excludes="**/liblz4-java.*" src="${lib}/lz4-java-${lz4.version}.jar"/>
                </zip>
                <!-- gRPC needs only these two packages of Google's common messages. -->
                <pathconvert property="common.protos">
                  <fileset dir="${lib}" includes="proto-google-common-*"/>
                </pathconvert>
                <zip destfile="${bundle}/proto-google-common-protos.jar" modificationtime="01/01/2000 12:00 PM">
                  <zipfileset includes="com/google/api/ com/google/rpc/" src="${common.protos}"/>
                </zip>
                <pathconvert pathsep="${line.separator}" property="index">
                  <sort>
                    <fileset dir="${bundle}"/>
                  </sort>
                  <flattenmapper/>
                </pathconvert>
                <echo file="${bundle}/index" message="${index}"/>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <!-- The inner jars are compressed already. Compressing them again would slow down each start. -->
        <configuration>
          <archive>
            <compress>false</compress>
          </archive>
        </configuration>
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
