#!/bin/sh
# Creates the AOT cache that bin/actd starts from: train.sh DIST [LAUNCHER [PID]]. The training run
# starts members, sends them requests and stops them, while one JVM records its classes and method profiles. It ends early if process PID
# exits. A failure only costs speed.
dist=$1
unset ACTD_CLASSPATH ACTD_FAILPOINTS
export ACTD_NO_REBUILD=1
# Variables such as ETCD_WAL_DIR would point the training run at a real member's files or cluster.
for name in $(env | LC_ALL=C sed -n 's/^\(ETCD[A-Z0-9_]*\)=.*/\1/p'); do unset "$name"; done
scripts=$(CDPATH= cd -- "$(dirname -- "$0")" && pwd -P)
launcher=${2-$scripts/../../../../bin/actd}
rm -f "$dist/actd.aot" "$dist/aot-inputs" "$dist/aot-shortened"

skip() {
    echo "actd: starting without an AOT cache: $1" >&2
    exit 0
}

. "$scripts/find-jdk.sh"
[ -n "$jdk" ] || skip "no JDK 25 or newer found"
cache=$dist/actd.aot

work=$(mktemp -d) || skip "no temporary directory"
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM HUP
classpath=$(LC_ALL=C; for jar in "$dist"/lib/*.jar; do printf ':%s' "$jar"; done)
aot_inputs "$dist" >"$work/inputs"
quiet='-Xlog:disable --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow'
# shellcheck disable=SC2086
"$jdk/bin/java" $quiet -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx512m -cp "${classpath#:}" \
    -Dlibrary.leveldbjni.path="$dist/native" -Djava.library.path="$dist/native" \
    io.actd.node.aot.TrainingRun "$launcher" "$work" "-XX:AOTCacheOutput=$work/cache" "${3-$$}" 2>"$dist/training.log"
case $? in
0) rm -f "$dist/training.log" ;;
129 | 130 | 143) exit 130 ;; # interrupted
*) echo "actd: the training run did not finish, so the first requests will be slower; see $dist/training.log" >&2 ;;
esac
[ -s "$work/cache" ] && mv "$work/cache" "$cache.new" && mv "$cache.new" "$cache"
[ "${ACTD_TRAINING_SECONDS-}" != 0 ] || : >"$dist/aot-shortened"
# Also after a failure, so that bin/actd does not train at every start. The copy keeps the time at which the jars were listed.
cp -p "$work/inputs" "$dist/aot-inputs"
[ -s "$cache" ] || skip "the JVM wrote no cache"
