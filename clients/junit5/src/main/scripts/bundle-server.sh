#!/bin/sh
# Copies the jars of the server into the classes of actd-junit5. ConsumerIT checks that a user downloads at most 110 MB.
# Arguments: the JDK's jar tool, and the time of the files in the jar that it creates.
set -eu
jar=$1 time=$2
lib=$PWD/../../node/target/actd/lib to=$PWD/target/classes/META-INF/actd-server
rm -rf "$to" target/rocksdb
mkdir -p "$to" target/rocksdb
cd target/rocksdb

for file in "$lib"/*.jar; do
    case ${file##*/} in
    # The flags of these members are fixed. They enable neither TLS nor a feature that calls other gRPC servers.
    *-boringssl-static-* | grpc-netty-shaded-*) ;;
    # Linux with glibc on x86-64 uses LevelDB. On the remaining platforms, the user adds the complete jar.
    rocksdbjni-*)
        "$jar" -xf "$file" org/ librocksdbjni-linux-aarch64.so librocksdbjni-osx-arm64.jnilib librocksdbjni-win64.dll
        find . -type f | LC_ALL=C sort >../rocksdb.list
        "$jar" --create --date="$time" --file "$to/${file##*/}" @../rocksdb.list
        ;;
    *) cp "$file" "$to" ;;
    esac
done
cd "$to"
ls -- *.jar >index
