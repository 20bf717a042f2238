#!/bin/sh
# Makes the cache that bin/actd starts from: train.sh DIST [LAUNCHER]. Members are started, get some ten
# thousand requests and are stopped. The JVM of one of them records the classes it loaded and the hot methods: an AOT cache
# (JDK 25 on) or a CDS archive. A failure here only costs speed.
dist=$1
unset ACTD_CLASSPATH ACTD_FAILPOINTS
scripts=$(CDPATH= cd -- "$(dirname -- "$0")" && pwd -P)
launcher=${2-$scripts/../../../../bin/actd}
rm -f "$dist/actd.aot" "$dist/actd.jsa" "$dist/made-from"

skip() {
    echo "actd: starting without an AOT cache: $1" >&2
    exit 0
}

. "$scripts/find-jdk.sh"
[ -n "$jdk" ] || skip "no JDK 21 or newer found"
if [ "$jdk_feature" -ge 25 ]; then
    cache=$dist/actd.aot option=-XX:AOTCacheOutput=
else
    cache=$dist/actd.jsa option=-XX:ArchiveClassesAtExit=
fi

work=$(mktemp -d) || skip "no temporary directory"
trap 'rm -rf "$work"' EXIT
classpath=$(LC_ALL=C; for jar in "$dist"/lib/*.jar; do printf ':%s' "$jar"; done)
made_from "$dist" >"$dist/made-from"
quiet='-Xlog:disable --enable-native-access=ALL-UNNAMED'
[ "$jdk_feature" -lt 24 ] || quiet="$quiet --sun-misc-unsafe-memory-access=allow"
# shellcheck disable=SC2086
"$jdk/bin/java" $quiet -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp "${classpath#:}" io.actd.node.aot.TrainingRun "$launcher" "$work" "$option$work/cache" ||
    echo "actd: the rehearsal was cut short, the first requests will be slower" >&2
[ -s "$work/cache" ] || skip "the JVM wrote no cache"
mv "$work/cache" "$cache.new" && mv "$cache.new" "$cache"
