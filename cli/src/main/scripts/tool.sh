# Starts a command line tool; sourced by bin/actdctl and bin/actdutl, which set home.
#
# Environment: ACTD_JAVA_HOME  the JDK to run on (else JAVA_HOME, /usr/lib/jvm, PATH; 21 or newer)
#              ACTD_JAVA_OPTS  further options of the JVM

# run NAME MAIN-CLASS ARGUMENTS...
run() {
    tool=$1 main=$2
    shift 2
    dist=$home/lib/tools scripts=$home/lib/scripts # of a release
    [ -d "$dist" ] || dist=$home/cli/target/tools scripts=$home/node/src/main/scripts
    if [ ! -d "$dist/lib" ]; then
        command -v mvn >/dev/null || { echo "$tool: not built yet, and no mvn on PATH to build it" >&2; exit 1; }
        echo "$tool: building, on first use only" >&2
        log=$(mktemp)
        if ! (cd "$home" && mvn -B -q -Dfast -DskipTests -pl cli -am package) >"$log" 2>&1; then
            cat "$log" >&2
            rm -f "$log"
            exit 1
        fi
        rm -f "$log"
    fi

    . "$scripts/find-jdk.sh"
    [ -n "$jdk" ] || { echo "$tool: needs Java 21 or newer, e.g. apt-get install openjdk-21-jre-headless" >&2; exit 1; }

    # The cache is valid only with the jars of the training run, in the same order.
    jars=$(LC_ALL=C; for jar in "$dist"/lib/*.jar; do printf ':%s' "$jar"; done)
    cache=
    if fits "$dist"; then
        if [ -r "$dist/$tool.aot" ]; then cache=-XX:AOTCache=$dist/$tool.aot
        elif [ -r "$dist/$tool.jsa" ]; then cache=-XX:SharedArchiveFile=$dist/$tool.jsa; fi
    fi
    quiet=-Xlog:disable
    [ "$jdk_feature" -lt 24 ] || quiet="$quiet --sun-misc-unsafe-memory-access=allow"
    terminal=
    [ ! -t 2 ] || terminal=-Dactd.terminal=true
    [ ! -t 1 ] || terminal="$terminal -Dactd.screen=true"

    # Short commands end before the optimising compiler would help.
    short=-XX:TieredStopAtLevel=1
    case " $* " in *" snapshot "* | *" backup "* | *" import "* | *" export "*) short= ;; esac

    # shellcheck disable=SC2086
    exec "$jdk/bin/java" $quiet --enable-native-access=ALL-UNNAMED -XX:+UseSerialGC $short \
        $terminal ${cache:+"$cache"} ${ACTD_JAVA_OPTS-} -cp "${jars#:}" "$main" "$@"
}
