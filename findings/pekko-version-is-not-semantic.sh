#!/bin/sh
# Apache Pekko 1.7.0: org.apache.pekko.util.Version, the type of pekko.cluster.app-version, does not follow Semantic Versioning.
# It rejects 0.3.0-rc.1, and it ranks 1.0.0 below 1.0.0-RC1, although its documentation names such qualifiers. Output seen:
#   0.3.0-rc.1: Only 3 digits separated with '.' are supported. [0.3.0-rc.1]
#   1.0.0 is below 1.0.0-RC1
#   1.0.0-RC1 is below 1.0.0
# So each of the two is below the other. Exit code 1 if that has changed. Needs a JDK 21 or newer and Maven.
set -eu
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat > pom.xml <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-actor_2.13</artifactId><version>1.7.0</version></dependency>
  </dependencies>
</project>
POM
mvn -q org.apache.maven.plugins:maven-dependency-plugin:3.8.1:build-classpath -Dmdep.outputFile=cp
cat > Versions.java <<'JAVA'
import org.apache.pekko.util.Version;

public class Versions {
    public static void main(String[] args) {
        try {
            System.out.println(Version.apply("0.3.0-rc.1") + " is accepted");
        } catch (IllegalArgumentException e) {
            System.out.println("0.3.0-rc.1: " + e.getMessage());
        }
        compare("1.0.0", "1.0.0-RC1");
        compare("1.0.0-RC1", "1.0.0");
    }

    static void compare(String one, String other) {
        System.out.println(one + (Version.apply(one).compareTo(Version.apply(other)) < 0 ? " is below " : " is not below ") + other);
    }
}
JAVA
java -cp "$(cat cp)" Versions.java | tee seen
grep -q '^0.3.0-rc.1: Only 3 digits' seen && grep -qx '1.0.0 is below 1.0.0-RC1' seen && grep -qx '1.0.0-RC1 is below 1.0.0' seen ||
    { echo "changed"; exit 1; }
