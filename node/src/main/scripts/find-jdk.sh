# Finds the JDK that runs actd, selects its locale, and checks AOT caches against it. Sourced by the launchers and the training scripts.
# Sets jdk (its directory, empty if there is none), jdk_feature (for example 25) and os (for example Linux or Darwin).
# It uses the first that is version 25 or newer of: ACTD_JAVA_HOME, JAVA_HOME, the newest that the system, Homebrew or SDKMAN has
# installed, java on the PATH.
os=$(uname -s)

# The JVM decodes arguments, environment variables and file names by the locale. Without a locale, or with one that is not installed
# (locale then prints errors), it supports only ASCII. On macOS it always uses UTF-8.
[ "$os" = Darwin ] || [ "$(locale charmap 2>&1)" = UTF-8 ] || export LC_ALL=C.UTF-8

# Selects the JDK in directory $1 if it is version 25 or newer, and newer than the one selected so far.
consider_jdk() {
    [ -n "$1" ] && [ -x "$1/bin/java" ] && [ -r "$1/release" ] || return 0
    feature=0
    while IFS='="' read -r key _ value _; do
        case $key in JAVA_VERSION) feature=${value%%[!0-9]*} ;; esac
    done <"$1/release"
    [ "${feature:-0}" -ge 25 ] && [ "$feature" -gt "$jdk_feature" ] || return 0
    jdk=$1 jdk_feature=$feature
}

jdk= jdk_feature=0
consider_jdk "${ACTD_JAVA_HOME-}"
[ -n "$jdk" ] || consider_jdk "${JAVA_HOME-}"
if [ -z "$jdk" ]; then
    if [ "$os" = Darwin ]; then
        consider_jdk "$(PATH=$PATH:/usr/libexec && java_home 2>/dev/null)"
        for prefix in "${HOMEBREW_PREFIX:-/opt/homebrew}" /usr/local; do
            for directory in "$prefix"/opt/openjdk*; do consider_jdk "$directory/libexec/openjdk.jdk/Contents/Home"; done
        done
    else
        for directory in /usr/lib/jvm/*; do consider_jdk "$directory"; done
    fi
    for directory in "${SDKMAN_DIR:-${HOME-}/.sdkman}"/candidates/java/*; do consider_jdk "$directory"; done
fi
if [ -z "$jdk" ] && on_path=$(command -v java 2>/dev/null); then
    consider_jdk "${on_path%/bin/java}"
    # It may be a link, or the script of a version manager.
    [ -n "$jdk" ] || consider_jdk "$(java -XshowSettings:properties -version 2>&1 | sed -n 's/^ *java\.home = //p')"
fi

# Prints the jars of the server that the tools in directory $1 of a release use too, relative to $1/lib.
shared_jars() {
    [ ! -r "$1/shared-jars" ] || cat "$1/shared-jars"
}

# Prints the inputs of an AOT cache in directory $1: the JDK's version, and the names and sizes of the jars.
aot_inputs() {
    cat "$jdk/release"
    (export LC_ALL=C && cd "$1/lib" && wc -c ./* $(shared_jars ..))
}

# Whether the AOT cache in directory $1 was created by this JDK from the current jars. Before 25.0.4, JDK 25 runs the cached classes
# even if their jars were replaced (JDK-8377932).
aot_cache_is_valid() {
    [ -r "$1/aot-inputs" ] || return 1
    for jar in "$1"/lib/*; do [ ! "$jar" -nt "$1/aot-inputs" ] || return 1; done
    for jar in $(shared_jars "$1"); do [ ! "$1/lib/$jar" -nt "$1/aot-inputs" ] || return 1; done
    [ "$(aot_inputs "$1")" = "$(cat "$1/aot-inputs")" ] # small container images have no cmp
}
