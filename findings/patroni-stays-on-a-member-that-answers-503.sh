#!/bin/sh
# Patroni 3.0.2 and 4.0.5 know three members, of which the current one answers 503 (UNAVAILABLE). They repeat the call
# on that member until retry_timeout is over, and then fail. One would expect them to try the two healthy members, as
# they do if the member closes the connection without a response.
# Seen for both: "503: failed, members asked: 1; closed: succeeded, members asked: 2". Exit code 1 if that has changed.
# For servers: to send such a Patroni to another member, close its connection. Needs Python 3.11.
set -eu
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat > main.py <<'PY'
import json
import logging
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from patroni.dcs import get_dcs
from patroni.exceptions import DCSError


class Member(BaseHTTPRequestHandler):
    """The first member that is asked for a lease refuses all such calls."""

    def respond(self, status, body):
        self.send_response_only(status)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    def do_GET(self):
        self.respond(200, {"etcdserver": "3.5.0", "etcdcluster": "3.5.0"})

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        if self.path.endswith("/member/list"):
            return self.respond(200, {"members": [{"clientURLs": [f"http://{host}"]} for host in hosts]})
        asked.append(self.server)
        if self.server is not asked[0]:
            self.respond(200, {"ID": "1", "TTL": "30"})
        elif refusal == "503":
            self.respond(503, {"code": 14, "error": "etcdserver: no leader", "message": "etcdserver: no leader"})


logging.disable()
servers = [ThreadingHTTPServer(("127.0.0.1", 0), Member) for _ in range(3)]
hosts = [f"127.0.0.1:{server.server_port}" for server in servers]
for server in servers:
    threading.Thread(target=server.serve_forever, daemon=True).start()
results = []
for refusal in "503", "closed":
    asked, outcome = [], "succeeded"
    dcs = get_dcs({"scope": "s", "name": "n", "retry_timeout": 5, "patronictl": True, "etcd3": {"hosts": hosts}})
    try:
        dcs.refresh_lease()
    except DCSError:
        outcome = "failed"
    results.append(f"{refusal}: {outcome}, members asked: {len(set(asked))}")
print("; ".join(results))
PY
python3 -m venv venv
for version in 3.0.2 4.0.5; do
    venv/bin/pip install --quiet --disable-pip-version-check "patroni[etcd3]==$version" urllib3==1.26.20 psycopg2-binary
    seen=$(venv/bin/python main.py)
    echo "$version: $seen"
    [ "$seen" = "503: failed, members asked: 1; closed: succeeded, members asked: 2" ]
done
