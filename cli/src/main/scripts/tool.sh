# Starts a command line tool; sourced by bin/actdctl and bin/actdutl, which set home.
# It reads the same environment variables as bin/actd, except ACTD_CLASSPATH.

# run NAME MAIN-CLASS ARGUMENTS...
run() {
    tool=$1 main=$2
    shift 2
    dist=$home/lib/tools native=$home/lib/actd/native scripts=$home/lib/scripts # in a release
    [ -d "$dist" ] || dist=$home/cli/target/tools native=$home/node/target/actd/native scripts=$home/node/src/main/scripts
    . "$scripts/find-jdk.sh"
    [ -n "$jdk" ] || { echo "$tool: Java 25 or newer is required; install it or set ACTD_JAVA_HOME" >&2; exit 1; }
    if [ -r "$scripts/build.sh" ]; then
        . "$scripts/build.sh"
        ensure_built "$tool" "$dist" || exit
    fi

    # The cache is valid only with the jars of the training run, in the same order.
    jars=$(LC_ALL=C; for jar in "$dist"/lib/*.jar; do printf ':%s' "$jar"; done)
    for jar in $(shared_jars "$dist"); do jars=$jars:$dist/lib/$jar; done
    cache=
    if aot_cache_is_valid "$dist"; then
        [ ! -r "$dist/$tool.aot" ] || cache=-XX:AOTCache=$dist/$tool.aot
    elif [ -r "$scripts/build.sh" ]; then
        train_tools "$tool" "$dist"
    fi
    quiet='-Xlog:disable --sun-misc-unsafe-memory-access=allow'
    terminal=
    [ ! -t 2 ] || terminal=-Dactd.terminal=true
    [ ! -t 1 ] || terminal="$terminal -Dactd.screen=true"

    # Short commands exit before C2 would pay off. Those that read a whole store compile less than by default (ADR 31).
    jit=-XX:TieredStopAtLevel=1
    case " $* " in
    *" snapshot "* | *" backup "* | *" import "* | *" export "* | *" salvage "* | *" --backup"*)
        jit='-XX:CompileThresholdScaling=5 -XX:FreqInlineSize=100 -XX:InlineSmallCode=1000 -XX:MaxInlineLevel=9'
        ;;
    esac

    # Restoring a backup needs as much heap as a member. On a large host, the AOT cache still needs compressed references.
    heap="-XX:+UseSerialGC -XX:MaxRAMPercentage=50 -XX:+UseCompressedOops"

    # The tools need neither Netty's JFR events and native transport, nor picocli's support for java.sql, java.time and Groovy.
    unused="-Dio.netty.jfr.enabled=false -Dio.netty.transport.noNative=true"
    unused="$unused -Dpicocli.converters.excludes=java.sql.+,java.time.+ -Dpicocli.disable.closures=true"
    # Netty would look for a MAC address to name its channels, and print a warning on a host that has only loopback.
    unused="$unused -Dio.netty.machineId=00:00:00:00:00:00"

    # shellcheck disable=SC2086
    exec "$jdk/bin/java" $quiet --enable-native-access=ALL-UNNAMED $heap $jit $unused \
        -Dlibrary.leveldbjni.path="$native" -Djava.library.path="$native" \
        $terminal ${cache:+"$cache"} ${ACTD_JAVA_OPTS-} -cp "${jars#:}" "$main" "$@"
}
