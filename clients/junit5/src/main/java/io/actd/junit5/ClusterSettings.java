package io.actd.junit5;

import io.actd.client.Settings;
import io.actd.client.Tls;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What an {@link ActdTest} asks of all its members.
 *
 * @param flags without their dashes, and without those that differ between members
 * @param tls null without TLS
 */
record ClusterSettings(
        boolean processes,
        Map<String, String> flags,
        @Nullable Tls tls) {
    private static final Pattern FLAG = Pattern.compile("--([a-z0-9-]+)(?:=(.*))?", Pattern.DOTALL);
    private static final Pattern OWN_FLAGS =
            Pattern.compile("name|(data|wal)-dir|initial-cluster|(listen|(initial-)?advertise)-(client|peer)-urls");
    private static final Pattern CERTIFICATE_FLAGS = Pattern.compile("(peer-)?((cert|key)-file|auto-tls)");

    /**
     * @param dir receives the certificate
     * @throws IllegalArgumentException if a flag is malformed, or is one that the extension sets
     */
    static ClusterSettings of(ActdTest wanted, Path dir) throws IOException {
        var flags = new LinkedHashMap<String, String>();
        if (!wanted.processes()) { // JVMs that start side by side need the longer default timeouts
            flags.put("heartbeat-interval", "50");
            flags.put("election-timeout", "500");
        }
        var tls = wanted.tls() ? TestCertificate.create(dir) : null;
        if (tls != null) {
            for (var side : List.of("", "peer-")) {
                flags.put(side + "cert-file", String.valueOf(tls.certificate()));
                flags.put(side + "key-file", String.valueOf(tls.key()));
                flags.put(side + "trusted-ca-file", String.valueOf(tls.trustedCa()));
                flags.put(side + "client-cert-auth", "true");
            }
        }
        if (wanted.members() == 0 && wanted.flags().length > 0) {
            throw new IllegalArgumentException("@ActdTest has flags but no members; embedded members take theirs"
                    + " from the setting actd.embedded.flags");
        }
        for (var flag : wanted.flags()) addFlag(flag, flags);
        return new ClusterSettings(wanted.processes(), flags, tls);
    }

    private static void addFlag(String text, Map<String, String> flags) {
        var flag = FLAG.matcher(text);
        if (!flag.matches()) throw new IllegalArgumentException("a flag of @ActdTest must be --name=value: " + text);
        var name = flag.group(1);
        if (OWN_FLAGS.matcher(name).matches()) {
            throw new IllegalArgumentException("@ActdTest sets --" + name + " itself");
        }
        if (CERTIFICATE_FLAGS.matcher(name).matches()) {
            throw new IllegalArgumentException("use @ActdTest(tls = true) instead of --" + name);
        }
        flags.put(name, flag.group(2) == null ? "true" : flag.group(2));
    }

    /** Returns the URL of a port on loopback. */
    String url(int port) {
        return (tls == null ? "http" : "https") + "://127.0.0.1:" + port;
    }

    /** Returns the settings of a client of these comma-separated URLs. */
    Settings client(String endpoints, Duration timeout) {
        var settings = Settings.of(endpoints).withTimeout(timeout);
        return tls == null ? settings : settings.withTls(tls);
    }
}
