<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.actd</groupId><artifactId>actd-parent</artifactId><version>0.4.0</version></parent>
  <artifactId>actd-release</artifactId>
  <name>actd release</name>
  <description>The server and the command line tools of actd</description>

  <properties>
    <maven.deploy.skip>true</maven.deploy.skip>
    <release.directory>${project.build.directory}/release</release.directory>
    <archive.max.bytes>112000000</archive.max.bytes>
    <!-- Jib runs nothing in an image, so the base must have all that docs/operations/deploy.md lists. Temurin 25 on Ubuntu lacks curl. -->
    <image.base>amazoncorretto:25-al2023-headless</image.base>
    <image.base.amd64>${image.base}</image.base.amd64>
    <image.base.arm64>${image.base}</image.base.arm64>
    <image.path>/opt/actd/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin</image.path>
    <!-- kubeadm appends /etcd to its imageRepository, and reads the tag as a version of etcd. -->
    <kubeadm.image>actd/etcd:3.7.0-actd.${project.version}</kubeadm.image>
    <!-- Only the image for the architecture of the build host gets AOT caches, because creating them runs its JVM. -->
    <training.arch>amd64</training.arch>
    <training.base>${image.base.amd64}</training.base>
    <training.image>${project.build.directory}/training-image.tar</training.image>
  </properties>

  <dependencies>
    <!-- For the bill of materials. In another scope, Jib would add them to the image a second time. -->
    <dependency><groupId>io.actd</groupId><artifactId>actd-node</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>jul-to-slf4j</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>io.actd</groupId><artifactId>actd-cli</artifactId><version>${project.version}</version><scope>provided</scope></dependency>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId><scope>provided</scope></dependency>
    <!-- Netty's BOM gives these a scope of their own. -->
    <dependency><groupId>io.netty</groupId><artifactId>netty-tcnative-classes</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-tcnative-boringssl-static</artifactId><classifier>linux-x86_64</classifier><scope>provided</scope></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-tcnative-boringssl-static</artifactId><classifier>linux-aarch_64</classifier><scope>provided</scope></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-tcnative-boringssl-static</artifactId><classifier>osx-x86_64</classifier><scope>provided</scope></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-tcnative-boringssl-static</artifactId><classifier>osx-aarch_64</classifier><scope>provided</scope></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-tcnative-boringssl-static</artifactId><classifier>windows-x86_64</classifier><scope>provided</scope></dependency>
    <!-- The last of the published modules, for which a parallel build must wait. -->
    <dependency>
      <groupId>io.actd</groupId><artifactId>actd-pekko-persistence</artifactId><version>${project.version}</version><scope>test</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
  </dependencies>

  <build>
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
              <projectType>application</projectType>
              <outputFormat>json</outputFormat>
              <outputName>bom</outputName>
              <includeTestScope>false</includeTestScope>
              <skipNotDeployed>false</skipNotDeployed>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-antrun-plugin</artifactId><version>3.1.0</version>
        <executions>
          <execution>
            <id>archives</id><phase>prepare-package</phase><goals><goal>run</goal></goals>
            <configuration><target><ant antfile="release.xml" target="archives"/></target></configuration>
          </execution>
          <execution>
            <id>aot-caches</id><phase>package</phase><goals><goal>run</goal></goals>
            <configuration><target><ant antfile="release.xml" target="aot-caches"/></target></configuration>
          </execution>
          <execution>
            <id>checksums</id><phase>deploy</phase><goals><goal>run</goal></goals>
            <configuration><target><ant antfile="release.xml" target="checksums"/></target></configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- It skips a module whose packaging is pom. -->
        <groupId>com.google.cloud.tools</groupId><artifactId>jib-maven-plugin</artifactId><version>3.5.2</version>
        <configuration>
          <container>
            <entrypoint>/opt/actd/entrypoint</entrypoint>
            <user>10001:10001</user> <!-- as in the Helm chart -->
            <workingDirectory>/data</workingDirectory>
            <volumes><volume>/data</volume></volumes>
            <ports><port>2379</port><port>2380</port></ports>
            <environment>
              <PATH>${image.path}</PATH>
              <ETCD_DATA_DIR>/data/actd</ETCD_DATA_DIR>
              <ETCD_LISTEN_CLIENT_URLS>http://0.0.0.0:2379</ETCD_LISTEN_CLIENT_URLS>
              <ETCD_ADVERTISE_CLIENT_URLS>http://localhost:2379</ETCD_ADVERTISE_CLIENT_URLS>
            </environment>
            <labels>
              <org.opencontainers.image.title>actd</org.opencontainers.image.title>
              <org.opencontainers.image.version>${project.version}</org.opencontainers.image.version>
              <org.opencontainers.image.source>${project.scm.url}</org.opencontainers.image.source>
            </labels>
            <creationTime>${project.build.outputTimestamp}</creationTime>
          </container>
          <extraDirectories>
            <paths>
              <path><from>${project.build.directory}/volumes</from></path>
              <path><from>${project.build.directory}/stage</from><into>/opt/actd</into></path>
              <path><from>${project.basedir}/image</from><into>/opt/actd</into></path>
            </paths>
            <permissions>
              <permission><file>/opt/actd/bin/*</file><mode>755</mode></permission>
              <permission><file>/opt/actd/entrypoint</file><mode>755</mode></permission>
              <permission><file>/usr/local/bin/*</file><mode>755</mode></permission>
              <!-- Root owns all that Jib adds. The member creates /data/actd for its own user only. -->
              <permission><file>/data</file><mode>777</mode></permission>
            </permissions>
          </extraDirectories>
        </configuration>
        <executions>
          <execution>
            <!-- The same image as below, but without AOT caches. The execution aot-caches creates them in it. -->
            <id>training</id><phase>prepare-package</phase><goals><goal>buildTar</goal></goals>
            <configuration>
              <from>
                <image>${training.base}</image>
                <platforms><platform><os>linux</os><architecture>${training.arch}</architecture></platform></platforms>
              </from>
              <extraDirectories>
                <paths combine.children="append">
                  <path><from>${project.build.directory}/linux-${training.arch}</from><into>/opt/actd</into></path>
                </paths>
              </extraDirectories>
              <outputPaths><tar>${training.image}</tar></outputPaths>
            </configuration>
          </execution>
          <execution>
            <id>amd64</id><phase>package</phase><goals><goal>buildTar</goal></goals>
            <configuration>
              <from>
                <image>${image.base.amd64}</image>
                <platforms><platform><os>linux</os><architecture>amd64</architecture></platform></platforms>
              </from>
              <to><image>actd:${project.version}-amd64</image></to>
              <extraDirectories>
                <paths combine.children="append">
                  <path><from>${project.build.directory}/linux-amd64</from><into>/opt/actd</into></path>
                </paths>
              </extraDirectories>
              <outputPaths><tar>${release.directory}/actd-${project.version}-image-amd64.tar</tar></outputPaths>
            </configuration>
          </execution>
          <execution>
            <id>arm64</id><phase>package</phase><goals><goal>buildTar</goal></goals>
            <configuration>
              <from>
                <image>${image.base.arm64}</image>
                <platforms><platform><os>linux</os><architecture>arm64</architecture></platform></platforms>
              </from>
              <to><image>actd:${project.version}-arm64</image></to>
              <extraDirectories>
                <paths combine.children="append">
                  <path><from>${project.build.directory}/linux-arm64</from><into>/opt/actd</into></path>
                </paths>
              </extraDirectories>
              <outputPaths><tar>${release.directory}/actd-${project.version}-image-arm64.tar</tar></outputPaths>
            </configuration>
          </execution>
          <!-- kubeadm's pod runs the command etcd, passes all settings as flags, and mounts files that only root may read. -->
          <execution>
            <id>kubeadm-amd64</id><phase>package</phase><goals><goal>buildTar</goal></goals>
            <configuration>
              <from>
                <image>${image.base.amd64}</image>
                <platforms><platform><os>linux</os><architecture>amd64</architecture></platform></platforms>
              </from>
              <to><image>${kubeadm.image}-amd64</image></to>
              <container>
                <entrypoint>/usr/local/bin/etcd</entrypoint>
                <user>0:0</user>
                <volumes combine.self="override"/>
                <environment combine.self="override"><PATH>${image.path}</PATH></environment>
              </container>
              <extraDirectories>
                <paths combine.children="append">
                  <path><from>${project.build.directory}/linux-amd64</from><into>/opt/actd</into></path>
                  <path><from>${project.basedir}/kubeadm</from><into>/usr/local/bin</into></path>
                </paths>
              </extraDirectories>
              <outputPaths><tar>${release.directory}/actd-${project.version}-image-kubeadm-amd64.tar</tar></outputPaths>
            </configuration>
          </execution>
          <execution>
            <id>kubeadm-arm64</id><phase>package</phase><goals><goal>buildTar</goal></goals>
            <configuration>
              <from>
                <image>${image.base.arm64}</image>
                <platforms><platform><os>linux</os><architecture>arm64</architecture></platform></platforms>
              </from>
              <to><image>${kubeadm.image}-arm64</image></to>
              <container>
                <entrypoint>/usr/local/bin/etcd</entrypoint>
                <user>0:0</user>
                <volumes combine.self="override"/>
                <environment combine.self="override"><PATH>${image.path}</PATH></environment>
              </container>
              <extraDirectories>
                <paths combine.children="append">
                  <path><from>${project.build.directory}/linux-arm64</from><into>/opt/actd</into></path>
                  <path><from>${project.basedir}/kubeadm</from><into>/usr/local/bin</into></path>
                </paths>
              </extraDirectories>
              <outputPaths><tar>${release.directory}/actd-${project.version}-image-kubeadm-arm64.tar</tar></outputPaths>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>arm64-host</id>
      <activation><os><arch>aarch64</arch></os></activation>
      <properties>
        <training.arch>arm64</training.arch>
        <training.base>${image.base.arm64}</training.base>
      </properties>
    </profile>
  </profiles>
</project>
