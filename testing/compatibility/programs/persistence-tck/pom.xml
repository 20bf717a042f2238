<?xml version="1.0" encoding="UTF-8"?>
<!-- Not a module of the build, which stays free of ScalaTest. run.sh sets the properties. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.actd</groupId><artifactId>persistence-tck</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>${toolkit.group}</groupId><artifactId>${toolkit}-persistence-tck_2.13</artifactId><version>${toolkit.version}</version></dependency>
    <dependency><groupId>${toolkit.group}</groupId><artifactId>${toolkit}-persistence-query_2.13</artifactId><version>${toolkit.version}</version></dependency>
    <dependency><groupId>com.github.ben-manes.caffeine</groupId><artifactId>caffeine</artifactId><version>3.3.1</version></dependency>
  </dependencies>
</project>
