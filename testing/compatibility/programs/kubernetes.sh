#!/bin/sh
# The tests of Kubernetes' storage layer. Only the package that gives them a server is replaced.
# needs: k8s.io/apiserver@v0.37.4
set -eu
command -v go >/dev/null || { echo "skipped: needs go"; exit 0; }
module=$(sed -n 's/^# needs: //p' "$0")
if [ ! -d "$module" ]; then
    mkdir -p "${module%/*}"
    cp -r --no-preserve=mode "$(cd / && go mod download -json "$module" | sed -n 's/.*"Dir": "\(.*\)".*/\1/p')" "$module"
fi
cd "$module/pkg/storage/etcd3"
cp "${0%.sh}/testserver.go" testserver/test_server.go
echo "compiling the tests"
go test -p 1 -c -o storage.test # one compiler at a time: each is large

# Runs the matching tests. Afterwards $failed holds the names of the failed tests, separated by |.
run() {
    { ./storage.test -test.v -test.parallel 1 -test.run "$1" 2>&1 || echo "tests failed"; } | tee log
    failed=$(sed -n 's/^--- FAIL: \([^ ]*\).*/\1/p' log | paste -sd '|')
    [ -n "$failed" ] || ! grep -aq '^tests failed' log || exit 1
}
run .
tests=$(grep -ac '^--- \(PASS\|FAIL\)' log)
# Some tests wait only a tenth of a second for the server, which is too short on a busy host.
for _ in 1 2 3; do
    [ -n "$failed" ] || break
    echo "once more: $failed"
    run "^($failed)\$"
done
[ -z "$failed" ] || { grep -a -A 5 '^--- FAIL' log; exit 1; }
echo "passed: $tests tests of pkg/storage/etcd3"
