<?xml version="1.0" encoding="UTF-8"?>
<!-- Not a module of the build, which stays free of ScalaTest. pekko-persistence-tck.sh sets pekko.version. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.actd</groupId><artifactId>pekko-persistence-tck</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-persistence-tck_2.13</artifactId><version>${pekko.version}</version></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-persistence-query_2.13</artifactId><version>${pekko.version}</version></dependency>
  </dependencies>
</project>
