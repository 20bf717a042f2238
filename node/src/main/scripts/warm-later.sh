#!/bin/sh
# Runs actd-warm beside a member that has started without a cache: warm-later.sh HOME PID. It ends when the member does.
# bin/actd starts it at the lowest priority.
home=$1 member=$2

# The member's start has the machine to itself, and a command that only prints something trains nothing.
seconds=30
while [ "$seconds" -gt 0 ]; do
    sleep 1
    kill -0 "$member" || exit
    seconds=$((seconds - 1))
done

# shellcheck source=/dev/null
. "$home/lib/scripts/lock.sh"
try_lock "$home/lib/actd/training.lock" || exit
# shellcheck source=/dev/null
. "$home/lib/scripts/find-jdk.sh"
! aot_cache_is_valid "$home/lib/actd" || exit # another member has created it meanwhile

# If memory runs out, Linux kills the training and not the member.
[ ! -w /proc/self/oom_score_adj ] || echo 1000 >/proc/self/oom_score_adj
# The members of the training must not report to systemd in the name of this one.
unset ACTD_JAVA_OPTS NOTIFY_SOCKET
exec sh "$home/bin/actd-warm" "$member"
