#!/bin/sh
# MinIO 2025-01-20: ListMultipartUploads takes `prefix` for a whole key. For a real prefix it succeeds with an empty list, so a
# program that cleans up its incomplete uploads finds none. One would expect all uploads whose keys begin with the prefix.
# Exit code 1 if that has changed. Needs curl, and micromamba unless minio is on the PATH. Listens on loopback, from PORT (29400) up.
set -eu
dir=$(mktemp -d) port=${PORT:-29400} pid=
trap '[ -z "$pid" ] || kill -9 "$pid"; wait; rm -rf "$dir"' EXIT
cd "$dir"
command -v minio >/dev/null || micromamba create -qy --override-channels -c conda-forge -p "$dir/env" minio-server=2025.01.20.14.49.07
PATH=$PATH:$dir/env/bin url=http://127.0.0.1:$port
mkdir data
HOME=$dir MINIO_ROOT_USER=user MINIO_ROOT_PASSWORD=password MINIO_BROWSER=off MINIO_UPDATE=off minio server data --address "127.0.0.1:$port" >log 2>&1 &
pid=$!
s3() { curl -fs --aws-sigv4 aws:amz:us-east-1:s3 -u user:password -H x-amz-content-sha256:UNSIGNED-PAYLOAD "$@"; }
s3 --retry 60 --retry-delay 1 --retry-all-errors -X PUT "$url/bucket"
s3 -o /dev/null -X POST "$url/bucket/dir/key?uploads="
s3 -o by-key "$url/bucket?prefix=dir%2Fkey&uploads="
s3 -o by-prefix "$url/bucket?prefix=dir%2F&uploads="
echo "uploads with the prefix dir/key: $(grep -c '<Upload>' by-key); with dir/: $(grep -c '<Upload>' by-prefix)"
grep -q '<Upload>' by-key && ! grep -q '<Upload>' by-prefix
