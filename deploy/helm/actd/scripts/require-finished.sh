# shellcheck shell=sh
# Fails unless the cluster is a finished standby, or no standby at all.
set -eu
status=$(actdctl standby status 2>&1) || true
echo "$status"
if ! echo "$status" | grep -Eq '^Phase: +finished$|^Error: .*is not a standby'; then
    echo 'keep the values of standby until "actdctl standby finish" has succeeded' >&2
    exit 1
fi
