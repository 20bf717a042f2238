#!/bin/sh
# Creates the AOT caches of actdctl and actdutl by running each once: train.sh DIST [HOME]. A failure only costs speed.
dist=$1
export ACTD_NO_REBUILD=1
# Variables such as ETCD_WAL_DIR would point the training run at a real member's files or cluster.
for name in $(env | LC_ALL=C sed -n 's/^\(ETCD[A-Z0-9_]*\)=.*/\1/p'); do unset "$name"; done
home=${2-$(CDPATH= cd -- "$(dirname -- "$0")/../../../.." && pwd -P)}
scripts=$home/lib/scripts # in a release
[ -d "$scripts" ] || scripts=$home/node/src/main/scripts
rm -f "$dist"/*.aot "$dist"/*.jsa "$dist/aot-inputs"

. "$scripts/find-jdk.sh"
[ -n "$jdk" ] || exit 0
work=$(mktemp -d) || exit 0
server=
trap '[ -z "$server" ] || kill "$server" && wait "$server"; rm -rf "$work"' EXIT

# train NAME ARGUMENTS...
train() {
    tool=$1
    shift
    if [ "$jdk_feature" -ge 25 ]; then option=-XX:AOTCacheOutput=$work/$tool.aot; else option=-XX:ArchiveClassesAtExit=$work/$tool.jsa; fi
    ACTD_JAVA_OPTS="$option ${ACTD_JAVA_OPTS-}" "$home/bin/$tool" "$@" >/dev/null 2>&1
    for cache in "$work/$tool".???; do
        [ ! -s "$cache" ] || mv "$cache" "$dist/"
    done
}

port=$((20000 + $$ % 20000))
peer=http://127.0.0.1:$((port + 1))
export ETCDCTL_ENDPOINTS=http://127.0.0.1:$port
"$home/bin/actd" --data-dir "$work/member" --listen-client-urls "$ETCDCTL_ENDPOINTS" --advertise-client-urls "$ETCDCTL_ENDPOINTS" \
    --listen-peer-urls "$peer" --initial-advertise-peer-urls "$peer" --initial-cluster "default=$peer" >/dev/null 2>&1 &
server=$!
if "$home/bin/actdctl" --dial-timeout 2m put greeting hello >/dev/null 2>&1; then
    # JDK 25.0.3 crashes while it writes actdctl's cache if that includes linked lambdas.
    (export JDK_AOT_VM_OPTIONS='-XX:+UnlockDiagnosticVMOptions -XX:-AOTInvokeDynamicLinking' && train actdctl get greeting)
    "$home/bin/actdctl" snapshot save "$work/example.db" >/dev/null 2>&1
    train actdutl snapshot restore "$work/example.db" --data-dir "$work/restored"
fi
for tool in actdctl actdutl; do
    [ -s "$dist/$tool.aot" ] || [ -s "$dist/$tool.jsa" ] || echo "$tool: starting without an AOT cache: the training run failed" >&2
done
aot_inputs "$dist" >"$dist/aot-inputs"
