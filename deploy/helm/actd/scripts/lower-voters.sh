# Lowers the number of voters to $1, and waits until the others have become replicas.
set -eu
actdctl cluster set --voters="$1"
until members=$(actdctl member list) && [ "$(echo "$members" | grep -c ', false$')" -le "$1" ]; do sleep 1; done
