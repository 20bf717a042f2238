#!/bin/sh
# kube-apiserver 1.34.3: a new CustomResourceDefinition is stored as apiextensions.k8s.io/v1beta1, which the server no longer serves, with
# its schema in another field. So the server rejects the very JSON that it has just written to etcd, for example one taken from a backup.
# One would expect v1, the only version that it serves. Exit code 1 if that has changed.
# Needs curl, openssl, ports 23973 to 23975, Go unless ETCD names the server, and micromamba unless kube-apiserver is on the PATH.
set -eu
etcd=${ETCD:-$("$(dirname "$0")/../testing/bench/get-etcd" 3.7.1)}
dir=$(mktemp -d) pids= store=http://127.0.0.1:23973
trap '[ -z "$pids" ] || kill -9 $pids; wait; rm -rf "$dir"' EXIT
command -v kube-apiserver >/dev/null || micromamba create -qy --override-channels -c conda-forge -p "$dir/env" kubernetes-server=1.34.3
PATH=$PATH:$dir/env/bin token=$(openssl rand -hex 16)
"$etcd" --data-dir "$dir/data" --listen-client-urls $store --advertise-client-urls $store --listen-peer-urls http://127.0.0.1:23974 2>"$dir/etcd.log" &
pids=$!
cd "$dir"
openssl genrsa -out key 2048 2>/dev/null
echo "$token,admin,admin,system:masters" >tokens
kube-apiserver --etcd-servers=$store --bind-address=127.0.0.1 --secure-port=23975 --advertise-address=192.0.2.1 --cert-dir=. --token-auth-file=tokens \
    --service-account-issuer=https://example.invalid --service-account-key-file=key --service-account-signing-key-file=key 2>log &
pids="$pids $!"
api() {
    path=$1 && shift
    curl -sk -H "Authorization: Bearer $token" -H 'Content-Type: application/json' "$@" "https://127.0.0.1:23975/$path"
}
api readyz -f --retry 120 --retry-delay 1 --retry-all-errors -o ready
api apis/apiextensions.k8s.io/v1/customresourcedefinitions -f -o created -d '{"metadata": {"name": "widgets.example.invalid"},
    "spec": {"group": "example.invalid", "scope": "Cluster", "names": {"kind": "Widget", "plural": "widgets"},
    "versions": [{"name": "v1", "served": true, "storage": true, "schema": {"openAPIV3Schema": {"type": "object"}}}]}}'
key=$(printf /registry/apiextensions.k8s.io/customresourcedefinitions/widgets.example.invalid | openssl base64 -A)
curl -sf $store/v3/kv/range -d "{\"key\":\"$key\"}" | sed 's/.*"value":"\([^"]*\)".*/\1/' | base64 -d >stored
{
    echo "stored as $(grep -ao 'apiextensions.k8s.io/v1[a-z0-9]*' stored | head -1)"
    for version in v1 v1beta1; do
        api apis/apiextensions.k8s.io/$version/customresourcedefinitions --data-binary @stored -o response -w "POST to $version: %{http_code}\n"
    done
} | tee seen
printf '%s\n' 'stored as apiextensions.k8s.io/v1beta1' 'POST to v1: 400' 'POST to v1beta1: 404' | cmp - seen
