#!/bin/sh
# etcd 3.7.5: during the alarm CORRUPT, a Put fails, but a keep-alive succeeds. One would expect a cluster that can neither grant nor revoke a
# lease not to renew one. A client of a fenced source thus keeps its lock, which is why a promoted standby does not let that lease expire.
# Exit code 1 if that has changed. Needs Go and curl.
set -eu
etcd=$("$(dirname "$0")/../testing/bench/get-etcd")
dir=$(mktemp -d)
url=http://127.0.0.1:24379
"$etcd" --data-dir "$dir" --listen-client-urls $url --advertise-client-urls $url --listen-peer-urls http://127.0.0.1:24380 2>/dev/null &
trap 'kill -9 $!; rm -rf "$dir"' EXIT
post() { curl -s --retry 10 --retry-connrefused "$url/v3/$1" -d "$2"; }
post lease/grant '{"ID": 1, "TTL": 60}' >/dev/null
post maintenance/alarm '{"action": "ACTIVATE", "alarm": "CORRUPT", "memberID": 1}' >/dev/null
curl -s $url/v3/kv/put -d '{"key": "YQ=="}' | grep corrupt
post lease/keepalive '{"ID": 1}' | grep '"TTL":"60"'
