# Enables authentication if there is a password, and passes the arguments to "cluster set". Safe to repeat after any step.
set -eu
if [ -n "${ETCDCTL_USER-}" ]; then
    case $ETCDCTL_PASSWORD in
    "" | *[[:cntrl:]]*) echo "root's password is empty or has a control character, such as a final newline" >&2; exit 1 ;;
    esac
    status=$(actdctl auth status)
    case $status in
    *"Status: true"*) echo "Authentication is enabled already" ;;
    *)
        printf '%s\n' "$ETCDCTL_PASSWORD" | actdctl user add root --interactive=false ||
            printf '%s\n' "$ETCDCTL_PASSWORD" | actdctl user passwd root --interactive=false
        actdctl auth enable
        ;;
    esac
fi
actdctl cluster set "$@"
