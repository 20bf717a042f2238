package io.actd.node.config;

import io.actd.node.flag.ConfigException;
import io.actd.node.flag.FlagValues;
import io.actd.node.tls.CipherSuites;
import io.actd.node.tls.TlsSettings;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** Reads the flags for TLS (spec operations.md §12) and authentication. */
record SecurityFlags(FlagValues settings) {
    static NodeConfig.Security read(FlagValues settings) throws ConfigException {
        var flags = new SecurityFlags(settings);
        return new NodeConfig.Security(
                flags.tls("", "client-", Optional.empty()),
                flags.tls("peer-", "peer-", flags.keyFiles("peer-client-")),
                Math.clamp(settings.number("self-signed-cert-validity"), 1, 1000),
                settings.bool("peer-skip-client-san-verification"),
                flags.path("peer-secret-file"),
                AuthSettings.of(settings));
    }

    /**
     * @param prefix that of the flags which exist without one for clients
     * @param side that of the other flags
     */
    private TlsSettings tls(String prefix, String side, Optional<TlsSettings.KeyFiles> outgoing) {
        var certificate = keyFiles(prefix);
        var trust = new TlsSettings.Trust(
                path(prefix + "trusted-ca-file"),
                settings.bool(prefix + "client-cert-auth"),
                path(side + "crl-file"),
                settings.list(side + "cert-allowed-cn"),
                settings.list(side + "cert-allowed-hostname"));
        return new TlsSettings(
                certificate, outgoing, trust, settings.bool(prefix + "auto-tls") && certificate.isEmpty(), protocol());
    }

    private Optional<TlsSettings.KeyFiles> keyFiles(String prefix) {
        return path(prefix + "cert-file")
                .map(file -> new TlsSettings.KeyFiles(file, Path.of(settings.text(prefix + "key-file"))));
    }

    private Optional<Path> path(String flag) {
        return settings.optional(flag).map(Path::of);
    }

    private TlsSettings.Protocol protocol() {
        var named = settings.list("cipher-suites");
        var suites = CipherSuites.usableWithTls12(named);
        // The default suites must not replace a list of which none is usable.
        var min = suites.isEmpty() && !named.isEmpty() ? "TLS1.3" : settings.text("tls-min-version");
        var max = settings.text("tls-max-version");
        var versions = Stream.of("TLS1.2", "TLS1.3")
                .filter(version -> version.compareTo(min) >= 0 && (max.isEmpty() || version.compareTo(max) <= 0))
                .map(version -> version.replace("TLS", "TLSv"))
                .toList();
        var provider =
                TlsSettings.Provider.valueOf(settings.text("tls-provider").toUpperCase(Locale.ROOT));
        return new TlsSettings.Protocol(versions, suites, provider);
    }
}
