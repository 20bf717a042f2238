#!/bin/sh
# jetcd 0.8.7 with etcd 3.7.4: a watch without a start revision that has had no event resumes at the revision at which it was created,
# and not at the next one. After a restart of the server, it therefore delivers a Put that was made before the watch.
# One would expect only the Put that follows the restart. Exit code 1 if the output is no longer:
#   created at revision 2
#   PUT old at revision 2
#   PUT new at revision 3
# Needs a JDK 17 or newer, Maven, curl, ports 22985 and 22986, and Go unless ETCD names the server.
set -eu
expected=$(sed -n 's/^#   //p' "$0")
dir=$(mktemp -d)
trap 'kill ${pid-} ${client-} 2>/dev/null || true; wait; rm -rf "$dir"' EXIT
etcd=$(realpath "${ETCD:-$dir/etcd}")
cd "$dir"
[ -x "$etcd" ] || (go mod init x && go get -tool go.etcd.io/etcd/server/v3@v3.7.4 && go build -o etcd go.etcd.io/etcd/server/v3) 2>log
cat > pom.xml <<POM
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies><dependency><groupId>io.etcd</groupId><artifactId>jetcd-core</artifactId><version>0.8.7</version></dependency></dependencies>
</project>
POM
mvn -q org.apache.maven.plugins:maven-dependency-plugin:3.8.1:build-classpath -Dmdep.outputFile=cp
url=http://127.0.0.1:22985
start() {
    "$etcd" --data-dir data --listen-client-urls $url --advertise-client-urls $url --listen-peer-urls http://127.0.0.1:22986 >log 2>&1 &
    pid=$!
    curl -sf --retry 30 --retry-delay 1 --retry-all-errors -o /dev/null $url/health
}
cat > Resume.java <<'JAVA'
import io.etcd.jetcd.*;
import io.etcd.jetcd.options.WatchOption;

public class Resume {
    static volatile boolean created;

    public static void main(String[] args) throws Exception {
        var client = Client.builder().endpoints(args[0]).build();
        var key = ByteSequence.from("a".getBytes());
        client.getKVClient().put(key, ByteSequence.from("old".getBytes())).get();
        client.getWatchClient().watch(key, WatchOption.builder().withCreateNotify(true).build(), response -> {
            if (!created) System.out.println("created at revision " + response.getHeader().getRevision());
            created = true;
            for (var event : response.getEvents()) {
                var kv = event.getKeyValue();
                System.out.println(event.getEventType() + " " + kv.getValue() + " at revision " + kv.getModRevision());
            }
        });
        Thread.sleep(Long.MAX_VALUE);
    }
}
JAVA
await() { for _ in $(seq 90); do grep -q "$1" seen && return; sleep 1; done; }
start
java -cp "$(cat cp)" Resume.java $url >seen 2>errors &
client=$!
await created
kill -9 $pid
wait $pid 2>/dev/null || true
start
curl -sf -o /dev/null $url/v3/kv/put -d '{"key":"YQ==","value":"bmV3"}' # a = new
await new
cat seen
[ "$(cat seen)" = "$expected" ]
