#!/bin/sh
# etcd 3.5.16: after MemberUpdate changes the peer URLs of a learner, MemberList shows it as a voter.
# Raft still treats it as a learner: the other member commits a put alone, which one of two voters could not.
# One would expect the update to change only the URLs. Exit code 1 if the output is no longer:
#   learners before the update: 1
#   learners after the update: 0
#   put: revision 2
# Needs curl, ports 23981 and 23982, and Go unless ETCD names the server.
set -eu
dir=$(mktemp -d)
trap 'kill ${pid-} 2>/dev/null; wait; rm -rf "$dir"' EXIT
etcd=${ETCD:-$dir/etcd}
[ -x "$etcd" ] || (cd "$dir" && go mod init old && go get -tool go.etcd.io/etcd/server/v3@v3.5.16 && go build -o etcd go.etcd.io/etcd/server/v3) 2>"$dir/log"
url=http://127.0.0.1:23981
"$etcd" --data-dir "$dir/data" --listen-client-urls $url --advertise-client-urls $url --listen-peer-urls http://127.0.0.1:23982 2>"$dir/log" &
pid=$!
curl -sf --retry 30 --retry-delay 1 --retry-all-errors -o /dev/null $url/health
call() { curl -s -m 20 "$url/v3/$1" -d "$2"; }
learners() { call cluster/member/list '{}' | grep -c '"isLearner":true' || true; }
id=$(call cluster/member/add '{"peerURLs":["http://127.0.0.1:23983"],"isLearner":true}' | sed 's/.*"member":{"ID":"\([0-9]*\)".*/\1/')
seen=$(
    echo "learners before the update: $(learners)"
    call cluster/member/update "{\"ID\":\"$id\",\"peerURLs\":[\"http://127.0.0.1:23984\"]}" >/dev/null
    echo "learners after the update: $(learners)"
    echo "put: $(call kv/put '{"key":"YQ=="}' | sed 's/.*"revision":"\([0-9]*\)".*/revision \1/')"
)
echo "$seen"
[ "$seen" = "$(sed -n 's/^#   //p' "$0")" ]
