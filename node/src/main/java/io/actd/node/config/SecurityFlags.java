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
                flags.clients(),
                flags.peers(),
                Math.clamp(settings.number("self-signed-cert-validity"), 1, 1000),
                settings.bool("peer-skip-client-san-verification"),
                flags.path("peer-secret-file"),
                AuthSettings.of(settings));
    }

    private TlsSettings clients() {
        var certificate = keyFiles("cert-file", "key-file");
        return new TlsSettings(
                certificate,
                Optional.empty(),
                new TlsSettings.Trust(
                        path("trusted-ca-file"),
                        settings.bool("client-cert-auth"),
                        path("client-crl-file"),
                        settings.list("client-cert-allowed-cn"),
                        settings.list("client-cert-allowed-hostname")),
                settings.bool("auto-tls") && certificate.isEmpty(),
                protocol());
    }

    private TlsSettings peers() {
        var certificate = keyFiles("peer-cert-file", "peer-key-file");
        return new TlsSettings(
                certificate,
                keyFiles("peer-client-cert-file", "peer-client-key-file"),
                new TlsSettings.Trust(
                        path("peer-trusted-ca-file"),
                        settings.bool("peer-client-cert-auth"),
                        path("peer-crl-file"),
                        settings.list("peer-cert-allowed-cn"),
                        settings.list("peer-cert-allowed-hostname")),
                settings.bool("peer-auto-tls") && certificate.isEmpty(),
                protocol());
    }

    private Optional<TlsSettings.KeyFiles> keyFiles(String certificate, String key) {
        return path(certificate).map(file -> new TlsSettings.KeyFiles(file, Path.of(settings.text(key))));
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
