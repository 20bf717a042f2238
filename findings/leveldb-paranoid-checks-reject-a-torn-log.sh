#!/bin/sh
# leveldbjni 1.8: with paranoidChecks, a database does not open if a crash has left the last write of its log incomplete.
# One would expect the option to report damage only. That write was never synced, and without the option it is simply dropped.
# Seen: "Corruption first", the error with the option, and then the value of the earlier, synced write without it.
# Exit code 1 if that has changed. Needs Linux on x86-64, a JDK 17 or newer, and Maven.
set -eu
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat > Torn.java <<'JAVA'
import java.io.*;
import org.fusesource.leveldbjni.JniDBFactory;
import org.iq80.leveldb.*;

public class Torn {
    public static void main(String[] none) throws Exception {
        var directory = new File("db");
        try (var db = JniDBFactory.factory.open(directory, new Options())) {
            db.put("a".getBytes(), "first".getBytes(), new WriteOptions().sync(true));
            db.put("b".getBytes(), "x".repeat(6000).getBytes());
        }
        try (var log = new RandomAccessFile(directory.listFiles((parent, name) -> name.endsWith(".log"))[0], "rw")) {
            log.setLength(4096); // only the first page has reached the disk
        }
        for (boolean paranoid : new boolean[] {true, false}) {
            try (var db = JniDBFactory.factory.open(directory, new Options().paranoidChecks(paranoid))) {
                System.out.println(new String(db.get("a".getBytes())));
            } catch (IOException e) {
                System.out.println(e.getMessage().split(":")[0]);
            }
        }
    }
}
JAVA
mvn -B -q org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy \
    -Dartifact=org.fusesource.leveldbjni:leveldbjni-all:1.8 -DoutputDirectory=.
seen=$(java -cp leveldbjni-all-1.8.jar Torn.java | xargs)
echo "$seen"
[ "$seen" = "Corruption first" ]
