#!/bin/sh
# leveldbjni 1.8: compactRange does not free rows that were put and deleted within one write buffer, however often it is called.
# The buffer becomes a table of the lowest level in use, and LevelDB rewrites such a table only when a newer one overlaps it.
# One would expect a compaction of all keys to leave no tables behind when all keys are deleted.
# Seen: "2 2 0", the MiB in tables after two compactions, and after a third one that follows the deletion of an absent key.
# Exit code 1 if that has changed. Needs Linux on x86-64, a JDK 17 or newer, and Maven.
set -eu
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat > Deleted.java <<'JAVA'
import java.io.File;
import org.fusesource.leveldbjni.JniDBFactory;
import org.iq80.leveldb.*;

public class Deleted {
    public static void main(String[] none) throws Exception {
        var directory = new File("db");
        try (var db = JniDBFactory.factory.open(directory, new Options().compressionType(CompressionType.NONE))) {
            for (int i = 0; i < 2048; i++) db.put(("k" + i).getBytes(), new byte[1024]);
            for (int i = 0; i < 2048; i++) db.delete(("k" + i).getBytes());
            for (int round = 0; round < 3; round++) {
                if (round == 2) db.delete("k5-absent".getBytes());
                db.compactRange("a".getBytes(), "z".getBytes());
                long bytes = 0;
                for (var table : directory.listFiles((parent, name) -> name.endsWith(".sst"))) bytes += table.length();
                System.out.println(bytes >> 20);
            }
        }
    }
}
JAVA
mvn -B -q org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy \
    -Dartifact=org.fusesource.leveldbjni:leveldbjni-all:1.8 -DoutputDirectory=.
seen=$(java -cp leveldbjni-all-1.8.jar Deleted.java | xargs)
echo "$seen"
[ "$seen" = "2 2 0" ]
