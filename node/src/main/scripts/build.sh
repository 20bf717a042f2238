# Builds actd, actdctl and actdutl in a checkout. Sourced by the launchers, which set home and have sourced find-jdk.sh.

modules='protocol raft persistence state-machine actors requests grpc-api extensions node cli'

# Prints the names and then the contents of the files that the programs are built from. A copy of a checkout gives the same output.
print_sources() (
    cd "$home" || exit
    set -- pom.xml
    for module in $modules; do set -- "$@" "$module/pom.xml" "$module/src/main"; done
    names=$(find "$@" -type f ! -path '*/src/main/scripts/*' ! -name .DS_Store | LC_ALL=C sort)
    printf '%s\n' "$names" | tr '\n' ' '
    printf '%s\n' "$names" | tr '\n' '\0' | xargs -0 cat
)

# Whether the jars in directory $1 were built from the current sources. The execution launcher-files in pom.xml records them.
is_up_to_date() {
    [ -r "$1/sources" ] && [ "$(cksum <"$1/sources")" = "$(print_sources | cksum)" ]
}

# Reads Maven's output, and prints a line for each module and for every 100 downloads.
print_progress() {
    start=$(date +%s) downloads=0
    while IFS= read -r line; do
        case $line in
        '[INFO] Building actd '*/*]) module=${line#*actd } && step="[${line##*[} ${module%% *}" ;;
        '[INFO] Downloaded from '*) [ $(((downloads += 1) % 100)) -eq 0 ] && step="$downloads files downloaded" || continue ;;
        *) continue ;;
        esac
        case $step in *'] '[0-9]*) continue ;; esac # the parent POM
        printf '%5d s  %s\n' $(($(date +%s) - start)) "$step"
    done
}

# Waits for the lock on the build's files, which descriptor 9 then holds.
lock_build() {
    mkdir -p "$home/target"
    . "$home/node/src/main/scripts/lock.sh"
    lock "$home/target/build.lock" "$program: waiting for another process to finish the build"
}

# Ends ensure_built because of the obstacle $1. The program can run if there is an earlier build.
skip_build() {
    [ -d "$dist/lib" ] || { echo "$program: cannot build: $1"; exit 1; }
    echo "$program: warning: the sources have changed since the last build, but $1"
    exit
}

# ensure_built PROGRAM DIST: builds all programs unless DIST is up to date. Returns 1 if PROGRAM cannot run.
ensure_built() (
    program=$1 dist=$2 log=$home/target/build.log maven=$home/node/src/main/scripts/maven.sh
    [ -n "${ACTD_NO_REBUILD-}" ] && [ -d "$dist/lib" ] && exit
    is_up_to_date "$dist" && exit
    exec >&2 </dev/null

    [ -w "$home" ] || skip_build "$home is not writable"
    [ -x "$jdk/bin/javac" ] || skip_build "$jdk is not a full JDK"

    lock_build || exit
    is_up_to_date "$dist" && exit
    # A download of Maven that fails must not cost the existing build, so it comes first.
    "$maven" --version >/dev/null 9>&- || skip_build 'no recent mvn is on the PATH, and the Maven wrapper has failed'

    [ ! -d "$dist/lib" ] || echo "$program: the sources have changed since the last build"
    echo "$program: building actd, actdctl and actdutl; Maven's output is in $log"
    cd "$home" || exit
    # A killed build may have left truncated classes and jars, which Maven would consider up to date.
    if [ -e "$log" ] && ! grep -Eq 'BUILD (SUCCESS|FAILURE)' "$log"; then
        for module in $modules; do rm -rf "$module/target"; done
    fi
    # A running member keeps the deleted jars open. Overwriting them would break it.
    rm -rf node/target/actd cli/target/tools
    # On this JDK Maven compiles in its own JVM, which exits before C2 would pay off.
    export MAVEN_OPTS="-XX:TieredStopAtLevel=1 -XX:+UseSerialGC ${MAVEN_OPTS-}"
    "$maven" -B -T 2 -Dmaven.test.skip -pl node,cli -am package 2>&1 9>&- | tee "$log" | print_progress
    if ! grep -q 'BUILD SUCCESS' "$log"; then
        grep -m 20 '^\[ERROR\]' "$log" || tail -n 20 "$log"
        echo "$program: the build failed; see $log"
        exit 1
    fi
)

# Whether a training run has ended for the jars in directory $1. A shortened one counts only if the next would be shortened too.
is_trained() {
    { [ ! -e "$1/aot-shortened" ] || [ "${ACTD_TRAINING_SECONDS-}" = 0 ]; } && aot_cache_is_valid "$1"
}

# ensure_trained DIST: creates the AOT cache of actd, once for each build and JDK. actd can run whatever the result.
ensure_trained() (
    program=actd dist=$1
    unset ACTD_JAVA_OPTS
    [ -w "$home" ] && ! is_trained "$dist" || exit
    exec >&2 </dev/null
    lock_build && ! is_trained "$dist" || exit
    echo "actd: creating the AOT cache, with which this build starts faster; ACTD_NO_REBUILD=1 skips this"
    start=$(date +%s)
    sh "$home/node/src/main/scripts/train.sh" "$dist" "$home/bin/actd" $$ 9>&- | while IFS= read -r step; do
        printf '%5d s  %s\n' $(($(date +%s) - start)) "$step"
    done
)

# train_tools PROGRAM DIST: starts to create the AOT caches of actdctl and actdutl in the background, once for each build and JDK.
# No command waits for them.
train_tools() (
    [ -z "${ACTD_NO_REBUILD-}" ] && [ -w "$home" ] && [ -w "$2" ] || exit
    . "$home/node/src/main/scripts/lock.sh"
    try_lock "$2/training.lock" && ! aot_cache_is_valid "$2" || exit
    [ ! -t 2 ] || echo "$1: creating an AOT cache in the background, so that later commands start faster; ACTD_NO_REBUILD=1 skips this" >&2
    unset ACTD_JAVA_OPTS
    nice sh "$home/cli/src/main/scripts/train.sh" "$2" "$home" </dev/null >"$2/training.log" 2>&1 &
)
