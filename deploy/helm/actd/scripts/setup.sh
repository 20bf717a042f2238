# Checks the password if there is one, and passes the arguments to "cluster set".
set -eu
if [ -n "${ETCDCTL_USER-}" ]; then
    case $ETCDCTL_PASSWORD in
    "" | *[[:cntrl:]]*) echo "root's password is empty or has a control character, such as a final newline" >&2; exit 1 ;;
    esac
    actdctl auth status | grep 'Status: true' || { echo "no member has enabled authentication yet" >&2; exit 1; }
fi
actdctl cluster set "$@"
