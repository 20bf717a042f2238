#!/bin/sh
# Netty 4.2.22 with netty-tcnative-boringssl-static 2.0.86: a server that requires client certificates does not offer the signature
# algorithms of Ed25519 and P-521 in TLS 1.3. A client with such a key cannot prove who it is, and the handshake fails.
# The same SslContextBuilder with the JDK's provider accepts both, and Netty switches to BoringSSL as soon as its jar is present.
# One would expect the provider to change the speed, not the set of clients. Exit code 1 if the output is no longer:
#   JDK: p256 accepted, p521 accepted, ed25519 accepted
#   OPENSSL: p256 accepted, p521 rejected, ed25519 rejected
# Needs Linux, a JDK 17 or newer, Maven and openssl.
set -eu
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat > pom.xml <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>io.netty</groupId><artifactId>netty-handler</artifactId><version>4.2.22.Final</version></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-tcnative-boringssl-static</artifactId><version>2.0.86.Final</version></dependency>
  </dependencies>
</project>
POM
mvn -q org.apache.maven.plugins:maven-dependency-plugin:3.8.1:build-classpath -Dmdep.outputFile=cp
issue() {
    name=$1
    shift
    openssl req -x509 -newkey "$@" -nodes -days 9 -subj "/CN=$name" -keyout "$name.key" -out "$name.pem" 2>/dev/null
}
issue p256 ec -pkeyopt ec_paramgen_curve:P-256
issue p521 ec -pkeyopt ec_paramgen_curve:P-521
issue ed25519 ed25519
cat p256.pem p521.pem ed25519.pem > all.pem
cat > Clients.java <<'JAVA'
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.*;
import java.io.File;
import java.security.*;
import java.security.cert.*;
import java.security.spec.PKCS8EncodedKeySpec;
import java.nio.file.*;
import java.util.*;

public class Clients {
    public static void main(String[] args) throws Exception {
        for (var provider : List.of(SslProvider.JDK, SslProvider.OPENSSL)) {
            var results = new ArrayList<String>();
            for (var name : List.of("p256", "p521", "ed25519")) results.add(name + (accepts(provider, name) ? " accepted" : " rejected"));
            System.out.println(provider + ": " + String.join(", ", results));
        }
    }

    static boolean accepts(SslProvider provider, String name) throws Exception {
        var server = new EmbeddedChannel();
        var client = new EmbeddedChannel();
        var tls = SslContextBuilder.forServer(new File("p256.pem"), new File("p256.key")).sslProvider(provider).protocols("TLSv1.3")
                .trustManager(new File("all.pem")).clientAuth(ClientAuth.REQUIRE).build().newHandler(server.alloc());
        var der = Base64.getMimeDecoder().decode(Files.readString(Path.of(name + ".key")).replaceAll("-----.*-----", ""));
        var key = KeyFactory.getInstance(name.startsWith("p") ? "EC" : "Ed25519").generatePrivate(new PKCS8EncodedKeySpec(der));
        var certificate = (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(Files.newInputStream(Path.of(name + ".pem")));
        server.pipeline().addLast(tls);
        client.pipeline().addLast(SslContextBuilder.forClient().sslProvider(SslProvider.JDK).endpointIdentificationAlgorithm(null)
                .trustManager(new File("all.pem")).keyManager(key, certificate).build().newHandler(client.alloc()));
        try {
            for (int round = 0; round < 10; round++) {
                for (Object bytes; (bytes = client.readOutbound()) != null; ) server.writeInbound(bytes);
                for (Object bytes; (bytes = server.readOutbound()) != null; ) client.writeInbound(bytes);
            }
        } catch (io.netty.handler.codec.DecoderException e) {
            System.err.println("  " + name + ": " + e.getCause().getMessage());
        }
        return tls.handshakeFuture().isSuccess();
    }
}
JAVA
java -cp "$(cat cp)" Clients.java | tee seen
printf '%s\n' 'JDK: p256 accepted, p521 accepted, ed25519 accepted' 'OPENSSL: p256 accepted, p521 rejected, ed25519 rejected' | cmp - seen
