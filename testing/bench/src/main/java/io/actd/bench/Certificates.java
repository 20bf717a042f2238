package io.actd.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Makes certificates with {@code openssl}, once for each directory, and returns the flags with which a member uses
 * them.
 */
final class Certificates {
    private static final String LOOPBACK = " -addext subjectAltName=IP:127.0.0.1";

    private Certificates() {}

    /** Mutual TLS on both ports as kubeadm sets it up: RSA 2048 and one CA. Clients use {@code client.crt}. */
    static List<String> mutual(Path dir) throws IOException, InterruptedException {
        make(dir, "ca", "-newkey rsa:2048");
        var signed = "-newkey rsa:2048 -CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE"
                + " -addext extendedKeyUsage=serverAuth,clientAuth" + LOOPBACK;
        for (var name : List.of("server", "peer", "client")) make(dir, name, signed);
        return List.of(
                "--cert-file=" + dir.resolve("server.crt"),
                "--key-file=" + dir.resolve("server.key"),
                "--trusted-ca-file=" + dir.resolve("ca.crt"),
                "--client-cert-auth=true",
                "--peer-cert-file=" + dir.resolve("peer.crt"),
                "--peer-key-file=" + dir.resolve("peer.key"),
                "--peer-trusted-ca-file=" + dir.resolve("ca.crt"),
                "--peer-client-cert-auth=true");
    }

    private static void make(Path dir, String name, String options) throws IOException, InterruptedException {
        if (Files.exists(dir.resolve(name + ".crt"))) return;
        var command = "openssl req -x509 -nodes -days 9 -subj /CN=%1$s -keyout %1$s.key -out %1$s.crt %2$s"
                .formatted(name, options);
        var log = dir.resolve("openssl.log");
        var openssl = new ProcessBuilder(command.split(" "))
                .directory(dir.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        if (openssl.waitFor() != 0) throw new IOException("openssl failed, see " + log);
    }
}
