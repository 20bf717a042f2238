#!/bin/sh
# SeaweedFS 4.18: ListObjectsV2 omits the keys in a folder if `start-after` is the folder's name, although they sort after it.
# One would expect every key that is greater than `start-after`.
# Exit code 1 if that has changed. Needs curl, and micromamba unless weed is on the PATH. Listens on loopback, from PORT (29400) up.
set -eu
dir=$(mktemp -d) port=${PORT:-29400} pid=
trap '[ -z "$pid" ] || kill -9 "$pid"; wait; rm -rf "$dir"' EXIT
cd "$dir"
command -v weed >/dev/null || micromamba create -qy --override-channels -c conda-forge -p "$dir/env" seaweedfs=4.18
PATH=$PATH:$dir/env/bin url=http://127.0.0.1:$port
mkdir data
echo '{"identities": [{"name": "anonymous", "actions": ["Admin"]}]}' >users.json
HOME=$dir weed server -dir=data -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.peers=none -master.volumeSizeLimitMB=10 -volume.max=100 \
    -master.port=$((port + 1)) -volume.port=$((port + 2)) -filer.port=$((port + 3)) \
    -s3 -s3.config=users.json -s3.port="$port" -s3.port.iceberg=0 >log 2>&1 &
pid=$!
curl -fs --retry 60 --retry-delay 1 --retry-all-errors -X PUT "$url/bucket"
for key in a/1 b/1 b/2 c/1; do curl -fs --retry 10 -X PUT -H Content-Type: -d x "$url/bucket/$key"; done
keys=$(curl -fs "$url/bucket?list-type=2&start-after=b" | tr '<' '\n' | sed -n 's/^Key>//p' | xargs)
echo "of a/1 b/1 b/2 c/1, the keys after b are: $keys"
[ "$keys" = c/1 ]
