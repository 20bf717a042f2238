# Checks the password if there is one, passes the arguments to "cluster set", and cancels the drains of $REMOVED_PODS.
set -eu
if [ -n "${ETCDCTL_USER-}" ]; then
    case $ETCDCTL_PASSWORD in
    "" | *[[:cntrl:]]*) echo "root's password is empty or has a control character, such as a final newline" >&2; exit 1 ;;
    esac
    actdctl auth status | grep 'Status: true' || { echo "no member has enabled authentication yet" >&2; exit 1; }
fi
actdctl cluster set "$@"
# No pod could join under a drained name when the cluster grows again.
for name in ${REMOVED_PODS-}; do
    error=$(actdctl cluster drain --cancel "$name" 2>&1) || case $error in
    *"member not found"*) ;;
    *) echo "$error" >&2; exit 1 ;;
    esac
done
