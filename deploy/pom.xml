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
    <finalName>actd-${project.version}</finalName>
    <!-- Within a phase, the plugins run in this order. -->
    <plugins>
      <plugin>
        <groupId>org.cyclonedx</groupId><artifactId>cyclonedx-maven-plugin</artifactId><version>2.9.1</version>
        <executions>
          <execution>
            <id>contents</id>
            <phase>prepare-package</phase>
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
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-assembly-plugin</artifactId><version>3.7.1</version>
        <executions>
          <execution>
            <id>archive</id>
            <phase>package</phase>
            <goals><goal>single</goal></goals>
            <configuration>
              <descriptors><descriptor>assembly.xml</descriptor></descriptors>
              <appendAssemblyId>false</appendAssemblyId>
              <attach>false</attach>
              <tarLongFileMode>posix</tarLongFileMode>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-antrun-plugin</artifactId><version>3.1.0</version>
        <executions>
          <execution>
            <id>prepare</id>
            <phase>prepare-package</phase>
            <goals><goal>run</goal></goals>
            <configuration>
              <target>
                <!-- RocksDB's jar has native libraries for 15 platforms. Those that the archive supports are in lib/actd/native. -->
                <zip destfile="target/rocksdbjni-${rocksdb.version}.jar">
                  <zipfileset src="${org.rocksdb:rocksdbjni:jar}" excludes="librocksdbjni-*"/>
                </zip>
                <!-- Maven does not know that htm's jar contains Preact, and the jar does not say which version. -->
                <replaceregexp file="target/bom.json" encoding="UTF-8" flags="m" match='^  "components" : \[$'
                               replace='\0{"type":"library","bom-ref":"pkg:npm/preact","name":"preact","purl":"pkg:npm/preact","description":"Bundled in org.mvnpm:htm","licenses":[{"license":{"id":"MIT"}}]},'/>
                <chmod file="target/bom.json" perm="644"/>
              </target>
            </configuration>
          </execution>
          <execution>
            <id>checksums</id>
            <phase>package</phase>
            <goals><goal>run</goal></goals>
            <configuration>
              <target>
                <checksum file="target/${project.build.finalName}.tar.gz" algorithm="SHA-256" property="archive.sha256"/>
                <checksum file="target/bom.json" algorithm="SHA-256" property="bom.sha256"/>
                <echo file="target/SHA256SUMS"
                      message="${archive.sha256}  ${project.build.finalName}.tar.gz${line.separator}${bom.sha256}  bom.json${line.separator}"/>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId><artifactId>exec-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>stage</id>
            <phase>prepare-package</phase>
            <goals><goal>exec</goal></goals>
            <configuration>
              <executable>sh</executable>
              <arguments><argument>${project.basedir}/stage.sh</argument></arguments>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
