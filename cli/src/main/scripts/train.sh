#!/bin/sh
# Creates the AOT caches of actdctl and actdutl by running each once: train.sh DIST [HOME]. A failure only costs speed.
dist=$1
export ACTD_NO_REBUILD=1
# Variables such as ETCD_WAL_DIR would point the training run at a real member's files or cluster.
for name in $(env | LC_ALL=C sed -n 's/^\(ETCD[A-Z0-9_]*\)=.*/\1/p'); do unset "$name"; done
home=${2-$(CDPATH= cd -- "$(dirname -- "$0")/../../../.." && pwd -P)}
scripts=$home/lib/scripts # in a release
[ -d "$scripts" ] || scripts=$home/node/src/main/scripts
rm -f "$dist"/*.aot "$dist/aot-inputs"

. "$scripts/find-jdk.sh"
[ -n "$jdk" ] || exit 0
work=$(mktemp -d) || exit 0
server=
trap '[ -z "$server" ] || kill "$server" && wait "$server"; rm -rf "$work"' EXIT
trap 'exit 130' INT TERM HUP
aot_inputs "$dist" >"$work/inputs"

# train NAME ARGUMENTS...
train() {
    tool=$1
    shift
    ACTD_JAVA_OPTS="-XX:AOTCacheOutput=$work/$tool.aot ${ACTD_JAVA_OPTS-}" "$home/bin/$tool" "$@" >/dev/null 2>&1
    [ ! -s "$work/$tool.aot" ] || mv "$work/$tool.aot" "$dist/"
}

port=$((20000 + $$ % 12000))
peer=http://127.0.0.1:$((port + 1))
name=training-$$
export ETCDCTL_ENDPOINTS=http://127.0.0.1:$port ETCDCTL_COMMAND_TIMEOUT=2m
"$home/bin/actd" --name "$name" --data-dir "$work/member" --listen-client-urls "$ETCDCTL_ENDPOINTS" --advertise-client-urls "$ETCDCTL_ENDPOINTS" \
    --listen-peer-urls "$peer" --initial-advertise-peer-urls "$peer" --initial-cluster "$name=$peer" >/dev/null 2>&1 &
server=$!
# Another server may have the port, and must not be written to.
if "$home/bin/actdctl" --dial-timeout 2m member list 2>/dev/null | grep -q " $name,"; then
    "$home/bin/actdctl" put greeting hello >/dev/null 2>&1
    train actdctl get greeting
    "$home/bin/actdctl" snapshot save "$work/example.db" >/dev/null 2>&1
    train actdutl snapshot restore "$work/example.db" --data-dir "$work/restored"
fi
for tool in actdctl actdutl; do
    [ -s "$dist/$tool.aot" ] || echo "$tool: starting without an AOT cache: the training run failed" >&2
done
# Also after a failure, so that a checkout does not train at every command. The copy keeps the time at which the jars were listed.
cp -p "$work/inputs" "$dist/aot-inputs"
