#!/bin/sh
# dnsjava 3.7.1: Message.toWire(512) cuts a response of 508 bytes. It keeps 12 bytes of the limit free for the header, although the size
# that it compares already includes the header. Since it drops a record set as a whole, all 30 addresses are lost and TC is set.
# One would expect a message that fits to be written in full. Exit code 1 if that has changed.
# Seen: "508 bytes without a limit; with the limit 512: 0 answers, TC true; with 520: 30 answers".
# Needs a JDK 17 or newer as `java`, and Maven.
set -eu
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat > pom.xml <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>dnsjava</groupId><artifactId>dnsjava</artifactId><version>3.7.1</version></dependency>
  </dependencies>
</project>
POM
mvn -q org.apache.maven.plugins:maven-dependency-plugin:3.8.1:build-classpath -Dmdep.outputFile=cp
cat > Limit.java <<'JAVA'
import org.xbill.DNS.*;
import org.xbill.DNS.Record;

public class Limit {
    public static void main(String[] args) throws Exception {
        var name = Name.fromString("web.z.test.");
        var message = Message.newQuery(Record.newRecord(name, Type.A, DClass.IN));
        for (byte i = 0; i < 30; i++) message.addRecord(new ARecord(name, DClass.IN, 0, new byte[] {10, 0, 0, i}), Section.ANSWER);
        int size = message.toWire().length;
        var cut = new Message(message.toWire(512));
        int answers = cut.getSection(Section.ANSWER).size();
        System.out.printf("%d bytes without a limit; with the limit 512: %d answers, TC %b; with 520: %d answers%n",
                size, answers, cut.getHeader().getFlag(Flags.TC), new Message(message.toWire(520)).getSection(Section.ANSWER).size());
        if (size != 508 || answers != 0) {
            System.out.println("changed: the message is no longer cut");
            System.exit(1);
        }
    }
}
JAVA
java -cp "$(cat cp)" Limit.java
