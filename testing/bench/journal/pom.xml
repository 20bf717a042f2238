<?xml version="1.0" encoding="UTF-8"?>
<!-- Not a module of the build, which stays free of Slick and the JDBC driver. It only lists the libraries for ./run. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.actd</groupId><artifactId>journal-bench</artifactId><version>1</version>
  <properties><pekko.version>1.7.0</pekko.version></properties>
  <dependencies>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-persistence-typed_2.13</artifactId><version>${pekko.version}</version></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-persistence-query_2.13</artifactId><version>${pekko.version}</version></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-persistence-jdbc_2.13</artifactId><version>1.1.1</version></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-protobuf-v3_2.13</artifactId><version>${pekko.version}</version></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-projection-eventsourced_2.13</artifactId><version>1.0.0</version></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-projection-jdbc_2.13</artifactId><version>1.0.0</version></dependency>
    <dependency><groupId>org.postgresql</groupId><artifactId>postgresql</artifactId><version>42.7.15</version></dependency>
    <dependency><groupId>com.github.ben-manes.caffeine</groupId><artifactId>caffeine</artifactId><version>3.3.1</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>2.0.20</version></dependency>
  </dependencies>
</project>
