# Sets the number of voters to $1, and waits until none of the members that the other arguments name has a vote.
set -eu
wanted=$1
shift
leaving=$*
# No pod could join under a drained name when the cluster grows again.
trap 'for name in $leaving; do actdctl cluster drain --cancel "$name" || true; done' EXIT
trap 'exit 1' TERM

await_voters() {
    until voters=$(actdctl member list | grep ', false$') && [ "$(echo "$voters" | grep -c .)" = "$wanted" ]; do sleep 1; done
}
leaving_voter() {
    for name in $leaving; do
        case $voters in *", $name, "*) echo "$name" && return ;; esac
    done
    return 1
}

actdctl cluster set --voters="$wanted"
# The leader keeps its own vote, and spreads the others over the zones. Only a drain overrides that.
while await_voters && voter=$(leaving_voter); do
    actdctl cluster drain "$voter" &
    wait $! # unlike the command, this ends at a signal
done
