#!/bin/sh
# kubectl 1.34.3: `--output=yaml` prints the same object with its keys in varying order. It sorts numbers by value, but a digit before a
# letter, which is a cycle: 2 < 10 < 1a < 2. So keys such as hexadecimal hashes cause differences between equal objects.
# One would expect one order, as with `--output=json`. Exit code 1 if that has changed. Seen: "10 1a 2", "1a 2 10" and "2 10 1a".
# Needs micromamba unless kubectl is on the PATH, and no cluster.
set -eu
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
command -v kubectl >/dev/null || micromamba create -qy --override-channels -c conda-forge -p "$dir/env" kubernetes-client=1.34.3
PATH=$PATH:$dir/env/bin
for _ in $(seq 50); do
    KUBECONFIG=/dev/null kubectl create configmap a --from-literal=2=x --from-literal=10=x --from-literal=1a=x --dry-run=client --output=yaml |
        sed -n 's/: x$//p' | xargs
done | sort | uniq -c | tee "$dir/orders"
[ "$(wc -l <"$dir/orders")" -gt 1 ]
