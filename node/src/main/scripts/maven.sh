#!/bin/sh
# Runs Maven in the current directory, on the JDK that find-jdk.sh selects: node/src/main/scripts/maven.sh ARGUMENT...
# It uses mvn on the PATH if that is as new as pom.xml requires, so that an installed Maven keeps its settings and needs no network.
# Otherwise it uses the wrapper, which downloads Maven once.
scripts=$(CDPATH='' cd -P -- "$(dirname -- "$0")" && pwd) || exit
home=$scripts/../../../..

jdk=
# shellcheck source=/dev/null
. "$scripts/find-jdk.sh"
[ -z "$jdk" ] || export JAVA_HOME="$jdk"

installed_is_new_enough() {
    required=$(sed -n '/<requireMavenVersion>/,/<\/requireMavenVersion>/s/.*<version>\([0-9]*\.[0-9]*\).*/\1/p' "$home/pom.xml")
    installed=$(mvn -B --version 2>/dev/null </dev/null | sed -n 's/.*Apache Maven \([0-9]*\.[0-9]*\).*/\1/p')
    [ "$(printf '%s\n' "$required" "${installed:-0}" | sort -n -t . -k 1,1 -k 2,2 | head -n 1)" = "$required" ]
}

if installed_is_new_enough; then exec mvn "$@"; fi
command -v unzip >/dev/null || PATH=$PATH:$scripts/jdk-unzip
exec "$home/mvnw" "$@"
