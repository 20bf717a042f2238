#!/bin/sh
# Helm 4.2.0: a null in a parent chart's values.yaml does not delete the default of a subchart. If the same file is also passed with
# --values, it does. One would expect the same result from the same values. Exit code 1 if that has changed.
# Seen: {"a":1,"b":2} without --values, and {"b":2} with it. Needs micromamba unless helm is on the PATH, and no cluster.
set -eu
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
command -v helm >/dev/null || micromamba create -qy --override-channels -c conda-forge -p "$dir/env" kubernetes-helm=4.2.0
PATH=$PATH:$dir/env/bin
cd "$dir"
mkdir -p parent/charts/child/templates
echo '{apiVersion: v2, name: parent, version: 1.0.0, dependencies: [{name: child, version: 1.0.0}]}' >parent/Chart.yaml
echo 'child: {settings: {a: null}}' >parent/values.yaml
echo '{apiVersion: v2, name: child, version: 1.0.0}' >parent/charts/child/Chart.yaml
echo 'settings: {a: 1, b: 2}' >parent/charts/child/values.yaml
echo 'settings: {{ toJson .Values.settings }}' >parent/charts/child/templates/settings.yaml
helm template parent | grep -F 'settings: {"a":1,"b":2}'
helm template parent --values parent/values.yaml | grep -F 'settings: {"b":2}'
