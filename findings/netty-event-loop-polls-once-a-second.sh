#!/bin/sh
# Netty 4.2.22: as long as an event loop has tasks, it polls its sockets only once a second. In 4.1.118 the same program, with the same
# class NioEventLoopGroup, is served within milliseconds, because that version divides its time between tasks and I/O. A server whose
# other threads keep writing responses therefore reads new requests late after the upgrade. The constructor of SingleThreadIoEventLoop
# takes a shorter time. Exit code 1 if the output is no longer:
#   4.1.118.Final: an echo takes less than 0.2 s
#   4.2.22.Final: an echo takes about 1 s
# Needs a JDK 17 or newer and Maven.
set -eu
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat > pom.xml <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>io.netty</groupId><artifactId>netty-transport</artifactId><version>${netty}</version></dependency>
  </dependencies>
</project>
POM
cat > Echo.java <<'JAVA'
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.*;
import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.net.*;
import java.util.Arrays;

@SuppressWarnings("deprecation")
public class Echo extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext context, Object bytes) {
        context.writeAndFlush(bytes);
    }

    static void keepBusy(EventLoopGroup loop) {
        loop.execute(() -> keepBusy(loop));
    }

    public static void main(String[] args) throws Exception {
        var loop = new NioEventLoopGroup(1);
        var server = new ServerBootstrap().group(loop).channel(NioServerSocketChannel.class).childHandler(new Echo())
                .bind(InetAddress.getLoopbackAddress(), 0).sync().channel();
        var client = new Socket();
        client.connect(server.localAddress());
        keepBusy(loop);
        var seconds = new double[5];
        for (int i = 0; i < seconds.length; i++) {
            long start = System.nanoTime();
            client.getOutputStream().write(i);
            client.getInputStream().read();
            seconds[i] = (System.nanoTime() - start) / 1e9;
        }
        Arrays.sort(seconds);
        System.out.println(args[0] + ": an echo takes " + (seconds[2] < 0.2 ? "less than 0.2" : "about " + Math.round(seconds[2])) + " s");
        System.exit(0);
    }
}
JAVA
for version in 4.1.118.Final 4.2.22.Final; do
    mvn -q -Dnetty=$version org.apache.maven.plugins:maven-dependency-plugin:3.8.1:build-classpath -Dmdep.outputFile=cp >&2
    java -cp "$(cat cp)" Echo.java $version
done | tee seen
printf '%s\n' '4.1.118.Final: an echo takes less than 0.2 s' '4.2.22.Final: an echo takes about 1 s' | cmp - seen
