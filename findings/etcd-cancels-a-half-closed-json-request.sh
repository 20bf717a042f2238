#!/bin/sh
# etcd 3.7.5 takes the half-close of an HTTP/1.1 connection for a cancellation. A script that sends a complete JSON Put and then
# shuts down its sending side, as "nc -N" does, gets the status 499 instead of the response. Some of these Puts are applied anyway.
# Seen: status 499 for most of 300 Puts, and more applied Puts than responses with status 200. Exit code 1 if that has changed.
# For clients: keep the connection open until the response has arrived. Needs Go and Python.
set -eu
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
{ go mod init finding && go get go.etcd.io/etcd/server/v3@v3.7.5 && go build -o etcd go.etcd.io/etcd/server/v3; } >go.log 2>&1 || { cat go.log; exit 2; }
python3 - <<'PYTHON'
import atexit, collections, json, socket, subprocess, urllib.request

with socket.create_server(("127.0.0.1", 0)) as free:
    address = free.getsockname()
url = "http://%s:%d" % address
flags = ["--listen-client-urls", url, "--advertise-client-urls", url, "--listen-peer-urls", "http://127.0.0.1:0"]
etcd = subprocess.Popen(["./etcd", *flags], stderr=subprocess.PIPE, text=True)
atexit.register(etcd.kill)
next(line for line in etcd.stderr if "serving client traffic" in line)
subprocess.Popen("cat", stdin=etcd.stderr, stdout=subprocess.DEVNULL)

body, statuses = b'{"key":"aw=="}', collections.Counter()
for _ in range(300):
    with socket.create_connection(address) as client:
        client.sendall(b"POST /v3/kv/put HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))
        client.shutdown(socket.SHUT_WR)
        statuses[int(client.recv(4096).split()[1])] += 1
applied = int(json.load(urllib.request.urlopen(url + "/v3/kv/range", body))["header"]["revision"]) - 1
print(f"statuses: {dict(statuses)}; applied: {applied}")
raise SystemExit(not (statuses[499] > 150 and applied > statuses[200]))
PYTHON
