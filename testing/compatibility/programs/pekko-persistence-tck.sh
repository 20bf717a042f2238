#!/bin/sh
# Pekko's Technology Compatibility Kit for journals and snapshot stores, run on this checkout's jars of actd-pekko-persistence.
# needs: org.apache.pekko:pekko-persistence-tck_2.13:1.7.0
set -eu
. "$ACTD/node/src/main/scripts/find-jdk.sh"
command -v mvn >/dev/null && [ -x "$jdk/bin/javac" ] || { echo "skipped: needs mvn and a JDK"; exit 0; }

# Building here would replace jars that the running members use.
jars=
for module in java pekko pekko-persistence; do
    jar=$(find "$ACTD/clients/$module/target" -maxdepth 1 -name 'actd-*.jar' ! -name '*-sources.jar' ! -name '*-javadoc.jar' || true)
    if [ ! -f "$jar" ] || [ -n "$(find "$ACTD/clients/$module/src/main" -type f -newer "$jar")" ]; then
        echo "skipped: run mvn -DskipTests package first"
        exit 0
    fi
    jars=$jars:$jar
done

mvn -q -B -f "${0%.sh}/pom.xml" org.apache.maven.plugins:maven-dependency-plugin:3.8.1:build-classpath \
    -Dpekko.version="$(sed -n 's/^# needs: .*://p' "$0")" -Dmdep.outputFile="$PWD/classpath" >log 2>&1 || { cat log; exit 1; }
classpath=classes$jars:$(cat classpath)
"$jdk/bin/javac" -cp "$classpath" -d classes "${0%.sh}/Tck.java"

# run CLASS TITLE
run() {
    "$jdk/bin/java" -cp "$classpath" org.scalatest.tools.Runner -oW -s "$1" >log 2>&1 || { cat log; exit 1; }
    tests=$(sed -n 's/^Tests: succeeded \([1-9][0-9]*\), failed 0, canceled 0, ignored 0, pending 0$/\1/p' log)
    [ -n "$tests" ] || { cat log; exit 1; }
    echo "passed: $tests tests of the $2"
}
run 'Tck$Journal' journal
run 'Tck$SnapshotStore' 'snapshot store'
