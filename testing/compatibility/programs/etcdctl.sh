#!/bin/sh
# Commands of etcdctl that take more than one request: lock, elect, make-mirror, defrag, check and others.
# needs: etcdctl@3.7.5
set -eu
PATH=$(dirname "$("$ACTD/testing/bench/get-etcd" 3.7.5)"):$PATH
if [ -n "${ETCDCTL_USER-}" ]; then
    export ETCDCTL_USER="$ETCDCTL_USER:$ETCDCTL_PASSWORD"
    unset ETCDCTL_PASSWORD
fi
# As in every Go client, a new session expires a second after this time if its member is restarted meanwhile.
export ETCDCTL_DIAL_TIMEOUT=1m
dir=$(mktemp -d)
jobs=
finish() {
    [ -z "$jobs" ] || kill $jobs 2>/dev/null || true
    rm -rf "$dir"
}
trap finish EXIT
trap 'exit 143' TERM

# Waits until a command prints a line.
until_prints() {
    line=$1
    shift
    for _ in $(seq 300); do
        [ "$("$@" 2>&1)" != "$line" ] || return 0
        sleep 0.1
    done
    echo "not printed: $line"
    "$@"
    tail -n 3 "$dir"/*
    exit 1
}

etcdctl elect leader first >"$dir/elect" &
leader=$!
jobs="$jobs $leader"
until_prints first sed -n 2p "$dir/elect"
etcdctl elect -l leader >"$dir/observe" &
jobs="$jobs $!"
until_prints first sed -n 2p "$dir/observe"

etcdctl put from/1 one >"$dir/out"
etcdctl make-mirror --prefix from/ --dest-prefix to/ ${ETCDCTL_CACERT:+--dest-insecure-transport=false} \
    --dest-cacert "${ETCDCTL_CACERT-}" --dest-cert "${ETCDCTL_CERT-}" --dest-key "${ETCDCTL_KEY-}" \
    --dest-user "${ETCDCTL_USER-}" "${ETCDCTL_ENDPOINTS%%,*}" >"$dir/mirror" 2>&1 &
jobs="$jobs $!"
until_prints one etcdctl get to/1 --print-value-only

etcdctl lock --ttl 120 job -- sh -c 'echo "locked $ETCD_LOCK_KEY"; while [ ! -e "$0" ]; do sleep 0.1; done' "$dir/done" >"$dir/first" &
jobs="$jobs $!"
until_prints locked cut -d' ' -f1 "$dir/first"
etcdctl lock --ttl 120 job -- test -e "$dir/done" &
second=$!
until_prints 2 sh -c 'etcdctl get job/ --prefix --keys-only | grep -c job' # both wait in the queue

echo restart
read -r _

kill -0 "$second"
touch "$dir/done"
wait "$second"
echo "passed: lock"
etcdctl elect leader second >"$dir/next" &
jobs="$jobs $!"
kill "$leader"
until_prints second sed -n 2p "$dir/next"
echo "passed: elect"
etcdctl put from/2 two >"$dir/out"
until_prints two etcdctl get to/2 --print-value-only
echo "passed: make-mirror"

etcdctl defrag --cluster
etcdctl endpoint hashkv --cluster
etcdctl downgrade validate 3.6
if etcdctl downgrade validate 3.5; then exit 1; fi
etcdctl downgrade enable 3.6
until_prints 3.6.0 sh -c 'etcdctl endpoint status -w fields | grep StorageVersion | cut -d\" -f4 | sort -u'
etcdctl downgrade cancel
echo "passed: defrag, hashkv, downgrade"
# Takes a minute. It may print FAIL on a host busy with other work, so it gets a second try.
perf() {
    etcdctl check perf --auto-compact --auto-defrag >"$dir/perf" 2>&1 || true
    grep -o '\(PASS\|FAIL\|Slowest\).*' "$dir/perf"
    grep -q '^PASS$' "$dir/perf"
}
if [ -z "${ETCDCTL_USER-}" ]; then # with TLS, etcdctl does not trust the certificate of /metrics, which it reads for this check
    etcdctl check datascale --auto-compact --auto-defrag
    echo "passed: check datascale (without TLS)"
fi
perf || perf
echo "passed: check perf"
