#!/bin/sh
# Copies the documentation, and the deployment files that it refers to, into a release: copy-documentation.sh DIRECTORY
set -eu
target=$(cd "$1" && pwd)
cd "$(dirname -- "$0")/.."
tar -cf "$target/files.tar" ./*.md LICENSE NOTICE docs testing/bench/RESULTS.md deploy/helm deploy/systemd
tar -xf "$target/files.tar" -C "$target"
rm "$target/files.tar"
