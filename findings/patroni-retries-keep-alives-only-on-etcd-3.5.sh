#!/bin/sh
# Patroni 3.0.2 renews its lease at a member of etcd that has no leader. One would expect the same error from both releases of etcd. But the JSON
# gateway of 3.5.16 names the code of a failed stream "grpc_code", and that of 3.6.18 names it "code", which this Patroni does not read. It retries
# Unavailable until retry_timeout is over, but gives up at once on Unknown, and then demotes its primary.
# Seen: "3.5.16: Unavailable" and "3.6.18: Unknown". Exit code 1 if that has changed. Needs Go and Python 3.11.
set -eu
get_etcd=$(cd "$(dirname "$0")/../testing/bench" && pwd)/get-etcd
dir=$(mktemp -d)
pids=
trap 'kill -9 $pids 2>/dev/null || true; rm -rf "$dir"' EXIT
cd "$dir"
python3 -m venv venv
venv/bin/pip install --quiet --disable-pip-version-check 'patroni[etcd3]==3.0.2' urllib3==1.26.20 psycopg2-binary
cat > main.py <<'PY'
import logging, os, signal, sys, time
from patroni.dcs import get_dcs

logging.disable()
dcs = get_dcs({"scope": "s", "name": "n", "retry_timeout": 60, "patronictl": True, "etcd3": {"hosts": "127.0.0.1:24371", "use_proxies": True}})
lease = dcs._client.lease_grant(600)
os.kill(int(sys.argv[1]), signal.SIGKILL)
time.sleep(4)  # the remaining member notices that it has no leader
try:
    dcs._client.lease_keepalive(lease)
except Exception as error:
    print(type(error).__name__)
PY
for expected in "3.5.16: Unavailable" "3.6.18: Unknown"; do
    version=${expected%:*}
    etcd=$("$get_etcd" "$version")
    pids=
    for i in 1 2; do
        "$etcd" --name m$i --data-dir "$version-$i" --initial-cluster m1=http://127.0.0.1:24381,m2=http://127.0.0.1:24382 \
            --listen-client-urls http://127.0.0.1:2437$i --advertise-client-urls http://127.0.0.1:2437$i \
            --listen-peer-urls http://127.0.0.1:2438$i --initial-advertise-peer-urls http://127.0.0.1:2438$i 2>/dev/null &
        pids="$pids $!"
    done
    seen="$version: $(venv/bin/python main.py $!)"
    echo "$seen"
    [ "$seen" = "$expected" ]
    kill -9 $pids 2>/dev/null || true
    wait
done
