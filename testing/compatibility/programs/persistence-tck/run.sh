# Runs the TCK that the calling script needs. That script sets toolkit, its Java package, and the modules in clients to test.
set -eu
. "$ACTD/node/src/main/scripts/find-jdk.sh"
[ -x "$jdk/bin/javac" ] || { echo "skipped: needs a JDK"; exit 0; }

# Building here would replace jars that the running members use.
jars=
for module in $modules; do
    jar=$(find "$ACTD/clients/$module/target" -maxdepth 1 -name 'actd-*.jar' ! -name '*-sources.jar' ! -name '*-javadoc.jar' || true)
    sources=$module/src/main
    [ "$module" != akka ] || sources="$sources pekko/src/main pekko-persistence/src/main"
    if [ ! -f "$jar" ] || [ -n "$(cd "$ACTD/clients" && find $sources -type f -newer "$jar")" ]; then
        echo "skipped: run ./mvnw -DskipTests package first"
        exit 0
    fi
    jars=$jars:$jar
done

here=${0%/*}/persistence-tck
needs=$(sed -n 's/^# needs: //p' "$0")
"$ACTD/node/src/main/scripts/maven.sh" -q -B -f "$here/pom.xml" org.apache.maven.plugins:maven-dependency-plugin:3.8.1:build-classpath \
    -Dtoolkit="$toolkit" -Dtoolkit.group="${needs%%:*}" -Dtoolkit.version="${needs##*:}" \
    -Dmdep.outputFile="$PWD/classpath" >log 2>&1 || { cat log; exit 1; }
classpath=classes$jars:$(cat classpath)
sed "s/org\.apache\.pekko/$package/g; s/pekko/$toolkit/g" "$here/Tck.java" >Tck.java
"$jdk/bin/javac" -cp "$classpath" -d classes Tck.java

# run CLASS TITLE
run() {
    "$jdk/bin/java" -cp "$classpath" org.scalatest.tools.Runner -oW -s "$1" >log 2>&1 || { cat log; exit 1; }
    tests=$(sed -n 's/^Tests: succeeded \([1-9][0-9]*\), failed 0, canceled 0, ignored 0, pending 0$/\1/p' log)
    [ -n "$tests" ] || { cat log; exit 1; }
    echo "passed: $tests tests of the $2"
}
run 'Tck$Journal' journal
run 'Tck$SnapshotStore' 'snapshot store'
