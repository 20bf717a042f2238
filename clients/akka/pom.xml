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
  <artifactId>actd-akka</artifactId>
  <name>actd akka</name>
  <description>For Akka 2.6 applications: leases, the start of a cluster, a journal and the other persistence plugins</description>

  <properties>
    <maven.compiler.release>${client.java.release}</maven.compiler.release>
    <doclint>all,-missing</doclint>
    <maven.javadoc.failOnWarnings>true</maven.javadoc.failOnWarnings>
    <!-- The last versions that were released under the Apache License. Do not upgrade them. -->
    <akka.version>2.6.21</akka.version>
    <akka.projection.version>1.2.5</akka.projection.version>
    <generated.java>${project.build.directory}/generated-sources/akka</generated.java>
    <generated.resources>${project.build.directory}/generated-resources/akka</generated.resources>
    <generated.test.java>${project.build.directory}/generated-test-sources/akka</generated.test.java>
    <module.forks>${small.module.forks}</module.forks>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.actd</groupId>
      <artifactId>actd-client</artifactId>
    </dependency>
    <!-- Only for the constants of PluginKeys, which the compiler copies. -->
    <dependency>
      <groupId>io.actd</groupId>
      <artifactId>actd-protocol</artifactId>
      <scope>provided</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>com.github.ben-manes.caffeine</groupId>
      <artifactId>caffeine</artifactId>
    </dependency>
    <!-- Also an application without persistence needs it, because reference.conf binds a serializer to a subclass of Offset. -->
    <dependency>
      <groupId>com.typesafe.akka</groupId>
      <artifactId>akka-persistence-query_${scala.binary.version}</artifactId>
      <version>${akka.version}</version>
    </dependency>
    <dependency>
      <groupId>com.typesafe.akka</groupId>
      <artifactId>akka-actor-typed_${scala.binary.version}</artifactId>
      <version>${akka.version}</version>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>com.typesafe.akka</groupId>
      <artifactId>akka-cluster_${scala.binary.version}</artifactId>
      <version>${akka.version}</version>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>com.typesafe.akka</groupId>
      <artifactId>akka-discovery_${scala.binary.version}</artifactId>
      <version>${akka.version}</version>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>com.lightbend.akka</groupId>
      <artifactId>akka-projection-core_${scala.binary.version}</artifactId>
      <version>${akka.projection.version}</version>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>com.lightbend.akka</groupId>
      <artifactId>akka-projection-eventsourced_${scala.binary.version}</artifactId>
      <version>${akka.projection.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.typesafe.akka</groupId>
      <artifactId>akka-persistence-typed_${scala.binary.version}</artifactId>
      <version>${akka.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.typesafe.akka</groupId>
      <artifactId>akka-serialization-jackson_${scala.binary.version}</artifactId>
      <version>${akka.version}</version>
      <scope>test</scope>
    </dependency>
    <!-- The Pekko application of AkkaIT. -->
    <dependency>
      <groupId>io.actd</groupId>
      <artifactId>actd-pekko-persistence</artifactId>
      <version>${project.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.pekko</groupId>
      <artifactId>pekko-persistence-typed_${scala.binary.version}</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.pekko</groupId>
      <artifactId>pekko-cluster_${scala.binary.version}</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.pekko</groupId>
      <artifactId>pekko-persistence-query_${scala.binary.version}</artifactId>
      <version>${pekko.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.pekko</groupId>
      <artifactId>pekko-serialization-jackson_${scala.binary.version}</artifactId>
      <version>${pekko.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.pekko</groupId>
      <artifactId>pekko-projection-eventsourced_${scala.binary.version}</artifactId>
      <version>${pekko.projection.version}</version>
      <scope>test</scope>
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
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-nop</artifactId>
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
        <!-- Generates this module from actd-pekko and actd-pekko-persistence. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>rename</id>
            <goals>
              <goal>run</goal>
            </goals>
            <phase>generate-sources</phase>
            <configuration>
              <target>
                <filterchain id="contents">
                  <tokenfilter>
                    <replacestring from="org.apache.pekko" to="akka"/>
                    <!-- The keys stay under "pekko/", where an application finds them after its move. There is no actd-akka-embedded. -->
                    <replaceregex flags="g" pattern="pekko(?!/|-embedded)" replace="akka"/>
                    <!-- A remark on a certain version of Pekko stays as it is. -->
                    <replaceregex flags="g" pattern="Pekko(?! \d)" replace="Akka"/>
                    <replaceregex flags="g" pattern="\b([Aa]) Akka" replace="\1n Akka"/>
                  </tokenfilter>
                </filterchain>
                <mapper id="paths">
                  <filtermapper>
                    <replacestring from="pekko" to="akka"/>
                    <replacestring from="Pekko" to="Akka"/>
                  </filtermapper>
                </mapper>
                <delete dir="${generated.java}"/>
                <copy encoding="UTF-8" todir="${generated.java}">
                  <multirootfileset basedirs="../pekko/src/main/java,../pekko-persistence/src/main/java" type="file">
                    <!-- These files have a replacement in src/main/java, or use an API that Akka lacks. -->
                    <exclude name="**/LastSequenceNumberJournals.java"/>
                    <exclude name="**/VersionCheck.java"/>
                  </multirootfileset>
                  <mapper refid="paths"/>
                  <filterchain refid="contents"/>
                </copy>
                <concat destfile="${generated.resources}/reference.conf" encoding="UTF-8">
                  <file file="../pekko/src/main/resources/reference.conf"/>
                  <file file="../pekko-persistence/src/main/resources/reference.conf"/>
                  <filterchain refid="contents"/>
                </concat>
                <copy encoding="UTF-8" overwrite="true" todir="${generated.test.java}">
                  <fileset dir="src/test/java" includes="**/PekkoApplication.java"/>
                  <mapper refid="paths"/>
                  <filterchain refid="contents"/>
                </copy>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>build-helper-maven-plugin</artifactId>
        <version>3.9.1</version>
        <executions>
          <execution>
            <id>generated</id>
            <goals>
              <goal>add-source</goal>
              <goal>add-resource</goal>
            </goals>
            <configuration>
              <sources>
                <source>${generated.java}</source>
              </sources>
              <resources>
                <resource>
                  <directory>${generated.resources}</directory>
                </resource>
              </resources>
            </configuration>
          </execution>
          <execution>
            <id>generated-tests</id>
            <goals>
              <goal>add-test-source</goal>
            </goals>
            <configuration>
              <sources>
                <source>${generated.test.java}</source>
              </sources>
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
