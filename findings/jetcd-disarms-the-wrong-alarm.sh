#!/bin/sh
# jetcd 0.8.7 with etcd 3.7.4: Maintenance.alarmDisarm ignores the type of the alarm that it is given, and always disarms NOSPACE.
# It has no constant for CORRUPT, and lists that alarm as UNRECOGNIZED.
# One would expect it to disarm the given alarm, or to fail. Exit code 1 if the output is no longer:
#   alarms of etcd: CORRUPT NOSPACE
#   jetcd disarms: UNRECOGNIZED
#   alarms of etcd: CORRUPT
# Needs a JDK 17 or newer, Maven, curl, ports 22983 and 22984, and Go unless ETCD names the server.
set -eu
expected=$(sed -n 's/^#   //p' "$0")
dir=$(mktemp -d)
trap 'kill ${pid-} 2>/dev/null || true; wait; rm -rf "$dir"' EXIT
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
url=http://127.0.0.1:22983
start() {
    "$etcd" --data-dir data --listen-client-urls $url --advertise-client-urls $url --listen-peer-urls http://127.0.0.1:22984 >log 2>&1 &
    pid=$!
    curl -sf --retry 30 --retry-delay 1 --retry-all-errors -o /dev/null $url/health
}
cat > Disarm.java <<'JAVA'
import io.etcd.jetcd.*;
import io.etcd.jetcd.maintenance.*;

public class Disarm {
    public static void main(String[] args) throws Exception {
        var maintenance = Client.builder().endpoints(args[0]).build().getMaintenanceClient();
        for (var alarm : maintenance.listAlarms().get().getAlarms()) {
            if (alarm.getAlarmType() == AlarmType.NOSPACE) continue;
            System.out.println("jetcd disarms: " + alarm.getAlarmType());
            maintenance.alarmDisarm(alarm).get();
        }
        System.exit(0);
    }
}
JAVA
start
id=$(curl -s $url/v3/maintenance/status -d '{}' | sed 's/.*"member_id":"\([0-9]*\)".*/\1/')
for alarm in NOSPACE CORRUPT; do
    curl -sf -o /dev/null $url/v3/maintenance/alarm -d "{\"action\":\"ACTIVATE\",\"memberID\":\"$id\",\"alarm\":\"$alarm\"}"
done
alarms() { echo "alarms of etcd: $(curl -s $url/v3/maintenance/alarm -d '{}' | grep -oE 'CORRUPT|NOSPACE' | sort | xargs)"; }
seen=$(alarms; java -cp "$(cat cp)" Disarm.java $url 2>errors; alarms)
echo "$seen"
[ "$seen" = "$expected" ]
