#!/bin/sh
# IBM's etcd-java 0.0.24 with etcd 3.7.5: a watch without a start revision that has had no event resumes at the current revision.
# It therefore misses what was written while it was disconnected, and reports no error. A watch with a start revision misses nothing.
# One would expect both watches to deliver both Puts. Exit code 1 if the output is no longer:
#   without a start revision: [reconnected]
#   with a start revision: [disconnected, reconnected]
# Needs a JDK 17 or newer, Maven, curl, ports 22971 to 22973, and Go unless ETCD names the server.
set -eu
expected=$(sed -n 's/^#   //p' "$0")
dir=$(mktemp -d)
trap 'kill ${pid-} ${client-} 2>/dev/null || true; wait; rm -rf "$dir"' EXIT
etcd=$(realpath "${ETCD:-$dir/etcd}")
cd "$dir"
[ -x "$etcd" ] || (go mod init x && go get -tool go.etcd.io/etcd/server/v3@v3.7.5 && go build -o etcd go.etcd.io/etcd/server/v3) 2>log
cat > pom.xml <<POM
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies><dependency><groupId>com.ibm.etcd</groupId><artifactId>etcd-java</artifactId><version>0.0.24</version></dependency></dependencies>
</project>
POM
mvn -q org.apache.maven.plugins:maven-dependency-plugin:3.8.1:build-classpath -Dmdep.outputFile=cp
cat > Resume.java <<'JAVA'
import com.ibm.etcd.client.*;
import java.util.*;

public class Resume {
    public static void main(String[] args) {
        var kv = EtcdClient.forEndpoints(args[0]).withPlainText().build().getKvClient();
        var key = KeyUtils.bs("a");
        var without = kv.watch(key).start();
        var with = kv.watch(key).startRevision(2).start();
        for (var watch : List.of(without, with)) {
            var values = new ArrayList<String>();
            while (!values.contains("reconnected")) watch.next().getEvents().forEach(e -> values.add(e.getKv().getValue().toStringUtf8()));
            System.out.println((watch == with ? "with" : "without") + " a start revision: " + values);
        }
        System.exit(0);
    }
}
JAVA
serve() {
    [ -z "${pid-}" ] || { kill $pid; wait $pid 2>/dev/null || true; }
    url=http://127.0.0.1:$1
    "$etcd" --data-dir data --listen-client-urls $url --advertise-client-urls $url --listen-peer-urls http://127.0.0.1:22973 >log 2>&1 &
    pid=$!
    curl -sf --retry 30 --retry-delay 1 --retry-all-errors -o /dev/null $url/health
}
put() { curl -sf -o /dev/null $url/v3/kv/put -d "{\"key\":\"YQ==\",\"value\":\"$(printf %s "$1" | base64)\"}"; }
await_watches() { for _ in $(seq 90); do curl -s $url/metrics | grep -q '^etcd_debugging_mvcc_watcher_total 2' && return; sleep 1; done; false; }
serve 22971
timeout 240 java -cp "$(cat cp)" Resume.java $url >seen 2>errors &
client=$!
await_watches
serve 22972 # The client does not know this port.
put disconnected
serve 22971
await_watches
put reconnected
wait $client
cat seen
[ "$(cat seen)" = "$expected" ]
