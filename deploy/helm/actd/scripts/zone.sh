# Writes the label TOPOLOGY_KEY of the node NODE_NAME to /data/zone; nothing if the node has no such label.
set -eu
host=$KUBERNETES_SERVICE_HOST
case $host in *:*) host="[$host]" ;; esac
if node=$(printf 'Authorization: Bearer %s' "$(cat /etc/actd/api/token)" |
    curl --silent --show-error --fail --max-time 10 --noproxy '*' --header @- --cacert /etc/actd/api/ca.crt \
        "https://$host:$KUBERNETES_SERVICE_PORT/api/v1/nodes/$NODE_NAME?pretty=true"); then
    printf '%s\n' "$node" | sed -n '/^    "labels": {/,/}/p' | grep -F "\"$TOPOLOGY_KEY\":" | cut -d '"' -f 4 >/data/zone
fi
# While the API server is down, a member restarts with its previous zone. Without one, this fails.
cat /data/zone
