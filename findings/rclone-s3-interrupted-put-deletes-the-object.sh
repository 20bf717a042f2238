#!/bin/sh
# rclone 1.73.3, `serve s3` on a local directory: a PUT is not atomic. While it runs, a listing shows the part that has arrived, and if
# the client disconnects, the previous object is gone too. One would expect the previous object in both cases, as from Amazon S3.
# Exit code 1 if that has changed. Needs curl, and micromamba unless rclone is on the PATH. Listens on loopback, from PORT (29400) up.
set -eu
dir=$(mktemp -d) port=${PORT:-29400} pid=
trap '[ -z "$pid" ] || kill -9 "$pid"; wait; rm -rf "$dir"' EXIT
cd "$dir"
command -v rclone >/dev/null || micromamba create -qy --override-channels -c conda-forge -p "$dir/env" rclone=1.73.3
PATH=$PATH:$dir/env/bin url=http://127.0.0.1:$port
mkdir data
HOME=$dir rclone serve s3 data --addr "127.0.0.1:$port" >log 2>&1 &
pid=$!
curl -fs --retry 60 --retry-delay 1 --retry-all-errors -X PUT "$url/bucket"
curl -fs -X PUT -H Content-Type: -d old "$url/bucket/key"
head -c 5000000 /dev/zero >new
curl -s --limit-rate 200k --max-time 4 -T new "$url/bucket/key" &
sleep 2
during=$(curl -s "$url/bucket?list-type=2" | sed -n 's|.*<Size>\(.*\)</Size>.*|\1|p')
sleep 4
after=$(curl -s -o /dev/null -w '%{http_code}' "$url/bucket/key")
echo "an object of 3 bytes is listed with $during during the PUT; afterwards GET returns $after"
[ "$during" -gt 3 ] && [ "$after" = 404 ]
