#!/bin/sh
# etcd 3.7.1: RangeStream rejects custom sort orders, but accepts a sort target without an order. It then sorts each chunk on its own, and
# continues after the last key of the sorted chunk. With more than ten keys, some are sent twice and others never, and the call succeeds.
# One would expect the key-values of Range, or an error. Exit code 1 if the output is no longer:
#   Range: 23 22 21 20 19 18 17 16 15 14 13 12 11 10
#   RangeStream: 20 19 18 17 16 15 14 13 12 11 23 22 21 20 19 18 17 16 15 14 13 12
# Needs curl with HTTP/2, ports 23971 and 23972, and Go unless ETCD names the server.
set -eu
etcd=${ETCD:-$("$(dirname "$0")/../testing/bench/get-etcd" 3.7.1)}
url=http://127.0.0.1:23971
dir=$(mktemp -d)
"$etcd" --data-dir "$dir/data" --listen-client-urls $url --advertise-client-urls $url --listen-peer-urls http://127.0.0.1:23972 2>"$dir/log" &
trap 'kill $!; wait; rm -rf "$dir"' EXIT
curl -sf --retry 30 --retry-delay 1 --retry-connrefused $url/health >/dev/null
for i in $(seq 23 -1 10); do
    curl -sf $url/v3/kv/put -d "{\"key\":\"$(printf 'key%s' "$i" | base64)\"}" >/dev/null
done
for method in Range RangeStream; do
    # One gRPC frame: key "k", range_end "l", sort_target MOD.
    printf '\0\0\0\0\10\12\1k\22\1l\60\3' |
        curl -s --http2-prior-knowledge -H 'content-type: application/grpc' --data-binary @- $url/etcdserverpb.KV/$method |
        grep -ao 'key[0-9][0-9]' | cut -c4- | xargs echo $method:
done | tee "$dir/seen"
printf '%s\n' 'Range: 23 22 21 20 19 18 17 16 15 14 13 12 11 10' \
    'RangeStream: 20 19 18 17 16 15 14 13 12 11 23 22 21 20 19 18 17 16 15 14 13 12' | cmp - "$dir/seen"
