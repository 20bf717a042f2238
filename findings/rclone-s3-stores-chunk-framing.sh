#!/bin/sh
# rclone 1.73.3, `serve s3`: a PutObject of the AWS SDK for Java 2.59.7 with its default checksums succeeds over plain HTTP, but the
# object includes the chunk signatures and the checksum trailer. One would expect the bytes that were sent, or an error.
# Needs a JDK 17 or newer as `java`, and Maven.
# Exit code 1 if that has changed. Needs curl, and micromamba unless rclone is on the PATH. Listens on loopback, from PORT (29400) up.
set -eu
dir=$(mktemp -d) port=${PORT:-29400} pid=
trap '[ -z "$pid" ] || kill -9 "$pid"; wait; rm -rf "$dir"' EXIT
cd "$dir"
command -v rclone >/dev/null || micromamba create -qy --override-channels -c conda-forge -p "$dir/env" rclone=1.73.3
PATH=$PATH:$dir/env/bin url=http://127.0.0.1:$port
mkdir data
HOME=$dir rclone serve s3 data --addr "127.0.0.1:$port" >log 2>&1 &
pid=$!
curl -fs --retry 60 --retry-delay 1 --retry-all-errors -X PUT "$url/bucket"
cat >pom.xml <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>s3</artifactId><version>2.59.7</version></dependency>
  </dependencies>
</project>
POM
mvn -q org.apache.maven.plugins:maven-dependency-plugin:3.8.1:build-classpath -Dmdep.outputFile=cp
cat >Put.java <<'JAVA'
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;

public class Put {
    public static void main(String[] args) {
        S3Client.create().putObject(request -> request.bucket("bucket").key("key"), RequestBody.fromString("hello"));
    }
}
JAVA
AWS_ENDPOINT_URL=$url AWS_REGION=us-east-1 AWS_ACCESS_KEY_ID=x AWS_SECRET_ACCESS_KEY=x java -cp "$(cat cp)" Put.java
curl -fs -o object "$url/bucket/key"
echo "sent 5 bytes, received $(wc -c <object)"
grep -q chunk-signature object
