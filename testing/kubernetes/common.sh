# Sourced by the tests in this directory. Each defines its steps and the function diagnose, and then calls run_steps.
set -eEu
root=$(cd "$(dirname "$0")/../.." && pwd)

# block HEADING N: prints the Nth code block of that section of the page in $page.
block() {
    awk -v heading="## $1" -v wanted="$2" '
        /^## / { inside = $0 == heading }
        inside && /^ *```/ { fences++; next }
        inside && fences == 2 * wanted - 1 { print; found = 1 }
        END { if (!found) print "echo the page has no such block; false" }' "$root/docs/$page"
}

# follow HEADING N [SED-SCRIPT]: runs that block as if it were pasted into a shell, which goes on after an error.
follow() { timeout 400 bash -c "$(block "$1" "$2" | sed "${3-}")"; }

# prints REGEX COMMAND...: whether the command succeeds with such output.
prints() {
    local output
    output=$("${@:2}" 2>&1) && grep -Eq -- "$1" <<<"$output" || { echo "expected $1 from ${*:2}: $output"; return 1; }
}

# fails REGEX COMMAND...: whether the command fails with such output.
fails() {
    local output
    ! output=$("${@:2}" 2>&1) && grep -Eq -- "$1" <<<"$output" || { echo "expected the failure $1 from ${*:2}: $output"; return 1; }
}

await() {
    local deadline=$((SECONDS + 240))
    while [ $SECONDS -lt $deadline ]; do
        if "$@" >/dev/null 2>&1; then return; fi
        sleep 2
    done
    "$@"
}

run_steps() {
    trap 'failure="FAILED in $step: $BASH_COMMAND"; [ $BASH_SUBSHELL != 0 ] || { diagnose || true; echo "$failure"; exit 1; }' ERR
    for step; do
        echo "== $step, after $SECONDS s"
        "$step"
    done
    echo "== passed after $SECONDS s"
}
