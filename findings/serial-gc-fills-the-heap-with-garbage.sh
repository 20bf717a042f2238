#!/bin/sh
# JDK 25's serial collector grows the old generation up to -Xmx without collecting it once, however little is live. A program with
# 8 MiB of live data then occupies hundreds of MiB, and looks as if it leaked. JDK 17 collects when it has had to grow the generation.
# One would expect a small -Xms and MaxHeapFreeRatio (70 by default) to keep the heap near the live data. Exit code 1 if that has changed.
# Needs a JDK 25 or newer as `java`.
set -eu
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat > Ring.java <<'JAVA'
public class Ring {
    public static void main(String[] args) {
        var live = new byte[128][];
        for (int i = 0; i < 4096; i++) live[i % live.length] = new byte[64 << 10];
        System.out.println(Runtime.getRuntime().totalMemory() >> 20);
    }
}
JAVA
javac Ring.java
heap=$(java -XX:+UseSerialGC -Xms16m -Xmn4m -Xmx512m -Xlog:gc:file=gc.log Ring)
java -version 2>&1 | head -n 1
echo "live: 8 MiB, heap: $heap MiB, full collections: $(grep -c 'Pause Full' gc.log || true)"
[ "$heap" -gt 200 ] || {
    echo "changed: the heap stays small"
    exit 1
}
