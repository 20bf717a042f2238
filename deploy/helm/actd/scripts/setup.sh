# Checks the password if there is one, passes the arguments to "cluster set", and cancels the drains of $REMOVED_PODS.
# Then it sets up $BACKUP_USER with the password in $BACKUP_PASSWORD_FILE, and $MONITOR_USER, if they are set.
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

# Sets $roles to the roles of the user $1, and first adds a missing user with the further arguments.
ensure_user() {
    if found=$(actdctl user get "$1" 2>&1); then
        roles=$(echo "$found" | sed -n 's/^Roles: *//p')
    else
        case $found in
        *"user name not found"*) roles= && actdctl user add "$@" ;;
        *) echo "$found" >&2; exit 1 ;;
        esac
    fi
}

# Gives the user $1 the role $2 of a right, unless it is in $roles.
ensure_right() {
    if found=$(actdctl role get "$2" 2>&1); then
        echo "$found" | grep -q '^Right: ' || { echo "the role $2 is an ordinary role without the right; delete it" >&2; exit 1; }
    fi
    case " $roles " in *" $2 "*) return ;; esac
    # Not "role add", for which a member of 0.6.0 would create an ordinary role during a rolling upgrade.
    until error=$(actdctl user grant-role "$1" "$2" 2>&1); do
        case $error in
        *"not capable"* | *"role name not found"*) echo "waiting until all members support $2" && sleep 5 ;;
        *) echo "$error" >&2; exit 1 ;;
        esac
    done
}

log_in_as_backup() (
    unset ETCDCTL_PASSWORD
    ETCDCTL_USER=$BACKUP_USER ETCDCTL_PASSWORD_FILE=$BACKUP_PASSWORD_FILE actdctl user get "$BACKUP_USER"
)

# Nothing is changed without need, because each change of a user makes a standby download a snapshot.
if [ -n "${BACKUP_USER-}" ]; then
    grep -q . "$BACKUP_PASSWORD_FILE" || { echo "the backup's Secret has no password" >&2; exit 1; }
    ensure_user "$BACKUP_USER" --interactive=false <"$BACKUP_PASSWORD_FILE"
    case $roles in
    "" | actd:backup) ;;
    *) echo "the user $BACKUP_USER has other roles than actd:backup: $roles; choose another backup.user" >&2; exit 1 ;;
    esac
    ensure_right "$BACKUP_USER" actd:backup
    if ! log_in_as_backup 2>/dev/null; then
        actdctl user passwd "$BACKUP_USER" --interactive=false <"$BACKUP_PASSWORD_FILE"
        log_in_as_backup
    fi
fi
if [ -n "${MONITOR_USER-}" ]; then
    ensure_user "$MONITOR_USER" --no-password
    ensure_right "$MONITOR_USER" actd:monitor
fi
