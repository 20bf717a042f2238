package io.actd.junit5;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.actd.client.Tls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/** Creates a self-signed certificate for loopback. It uses {@code keytool}, because the JDK has no API for that. */
final class TestCertificate {
    private static final String ALIAS = "actd-test";
    private static final String PASSWORD = "not-a-secret";
    private static final String OPTIONS = "-J-XX:TieredStopAtLevel=1 -genkeypair -keyalg EC -groupname secp256r1"
            + " -startdate -1d -validity 30 -ext san=ip:127.0.0.1,dns:localhost -ext bc=ca:true";

    private TestCertificate() {}

    /** Writes the files into the directory. The certificate is its own CA, and is valid for servers and clients. */
    static Tls create(Path dir) throws IOException {
        var file = dir.resolve("tls.p12");
        generate(file);
        try {
            var store = KeyStore.getInstance(file.toFile(), PASSWORD.toCharArray());
            var certificate = writePem(
                    dir.resolve("tls.crt"),
                    "CERTIFICATE",
                    store.getCertificate(ALIAS).getEncoded());
            var key = writePem(
                    dir.resolve("tls.key"),
                    "PRIVATE KEY",
                    store.getKey(ALIAS, PASSWORD.toCharArray()).getEncoded());
            return Tls.trusting(certificate).withIdentity(certificate, key);
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot read " + file, e);
        }
    }

    private static void generate(Path keyStore) throws IOException {
        var command = new ArrayList<>(List.of(Processes.jdkProgram("keytool")));
        command.addAll(List.of(OPTIONS.split(" ")));
        command.addAll(List.of("-alias", ALIAS, "-dname", "CN=" + ALIAS));
        command.addAll(List.of("-keystore", keyStore.toString(), "-storepass", PASSWORD));
        var builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().putAll(Processes.NO_INHERITED_OPTIONS);
        var keytool = builder.start();
        var output = new String(keytool.getInputStream().readAllBytes(), UTF_8);
        if (keytool.onExit().join().exitValue() != 0) throw new IOException("keytool has failed: " + output);
    }

    private static Path writePem(Path file, String label, byte[] der) throws IOException {
        var base64 = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der);
        return Files.writeString(file, "-----BEGIN " + label + "-----\n" + base64 + "\n-----END " + label + "-----\n");
    }
}
