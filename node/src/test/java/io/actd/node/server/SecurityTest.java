package io.actd.node.server;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.base.Splitter;
import io.actd.node.config.NodeConfig;
import io.actd.testkit.Ports;
import io.actd.testkit.TestCa;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which settings count as peer authentication for managed membership. */
class SecurityTest {
    @TempDir
    Path dir;

    @ParameterizedTest
    @CsvSource({
        "http,       secret-file=secret,",
        "https,      cert-file=m.crt key-file=m.key trusted-ca-file=ca.crt,",
        "http,       '',                                                    requires peer authentication",
        "http,       secret-file=optional,                                  requires peer authentication",
        "https,      auto-tls trusted-ca-file=ca.crt,                       requires peer authentication",
        "https,      cert-file=m.crt key-file=m.key client-cert-auth,       requires peer authentication",
        "https http, cert-file=m.crt key-file=m.key trusted-ca-file=ca.crt, requires peer authentication",
        "http,       secret-file=missing,                                   No such file",
        "http,       secret-file=/dev/zero,                                 longer than 4096 bytes"
    })
    void managedMembership_needsASecretOrATrustedCa(String schemes, String peerFlags, @Nullable String error)
            throws Exception {
        new TestCa(dir, "ca.crt").issue("m", "m", "127.0.0.1");
        Files.writeString(dir.resolve("secret"), "s".repeat(32));
        Files.writeString(dir.resolve("optional"), "none\n" + "s".repeat(32));
        var urls = Stream.of(schemes.split(" "))
                .map(scheme -> scheme + "://127.0.0.1:" + Ports.free())
                .collect(Collectors.joining(","));
        var flags = new HashMap<>(Map.of("voters", "3", "name", "m", "data-dir", dir.toString()));
        flags.putAll(Map.of("listen-peer-urls", urls, "discovery-peer-urls", urls));
        for (var flag : Splitter.on(' ').omitEmptyStrings().split(peerFlags)) {
            var parts = flag.split("=", 2);
            flags.put(
                    "peer-" + parts[0],
                    parts.length == 1 ? "true" : dir.resolve(parts[1]).toString());
        }
        var config = NodeConfig.parse(flags);
        if (error == null) {
            assertDoesNotThrow(() -> Security.open(config));
        } else {
            var failure = assertThrows(StartupException.class, () -> Security.open(config))
                    .toString();
            assertTrue(failure.contains(error), failure);
        }
    }

    @Test
    void trustedCaWithAPlainDiscoveryUrl_isRefused() throws Exception {
        new TestCa(dir, "ca.crt").issue("m", "m", "127.0.0.1");
        var flags = new HashMap<>(Map.of("voters", "3", "name", "m", "data-dir", dir.toString()));
        flags.putAll(Map.of("listen-peer-urls", "https://127.0.0.1:1", "discovery-peer-urls", "http://127.0.0.1:2"));
        Map.of("cert", "m.crt", "key", "m.key", "trusted-ca", "ca.crt")
                .forEach((kind, file) ->
                        flags.put("peer-" + kind + "-file", dir.resolve(file).toString()));
        var config = NodeConfig.parse(flags);
        var failure = assertThrows(StartupException.class, () -> Security.open(config))
                .toString();
        assertTrue(failure.contains("requires peer authentication"), failure);
    }
}
