# Sets the number of voters to $1, and waits until none of the members that $REMOVED_PODS names has a vote.
set -eu
wanted=$1
leaving=$REMOVED_PODS
# After a failure, Helm keeps the pods, so they must be able to join again.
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
# A pod that joined again now could get its vote back. setup.sh cancels the drains after Helm has removed the pods.
trap - EXIT
