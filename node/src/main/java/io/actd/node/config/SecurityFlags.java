package io.actd.node.config;

import io.actd.extensions.api.ConfigException;
import io.actd.extensions.api.KeyFileReport;
import io.actd.grpc.auth.CertificateUser;
import io.actd.grpc.config.ApiConfig;
import io.actd.node.flag.FlagValues;
import io.actd.node.tls.AllowedUris;
import io.actd.node.tls.CipherSuites;
import io.actd.node.tls.TlsSettings;
import io.actd.node.tls.TokenKeys;
import io.actd.protocol.TlsException;
import io.actd.requests.AuthConfig;
import io.actd.requests.TokenProvider;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** Reads the flags for TLS (spec operations.md §12) and authentication. */
public record SecurityFlags(FlagValues settings) {
    private static final int DEFAULT_BCRYPT_COST = 10;

    /** Returns the TLS settings of the client and metrics ports. */
    public TlsSettings clients() {
        return tls("", "client-", Optional.empty());
    }

    /** Returns the TLS settings of the connections between members. */
    public TlsSettings peers() {
        return tls("peer-", "peer-", keyFiles("peer-client-"));
    }

    /**
     * Returns how clients authenticate. For JWTs, it reads the key files.
     *
     * @throws ConfigException if {@code --auth-token} is malformed
     * @throws TlsException if a key file is unusable
     */
    public AuthConfig auth() throws ConfigException, TlsException {
        long cost = settings.number("bcrypt-cost");
        return new AuthConfig(
                tokens(), settings.bool("client-cert-auth"), cost < 4 || cost > 31 ? DEFAULT_BCRYPT_COST : (int) cost);
    }

    /** Returns how a client's certificate identifies its user. */
    public ApiConfig.CertificateLogin certificateLogin() {
        var user = settings.text("client-cert-user").toUpperCase(Locale.ROOT).replace('-', '_');
        return new ApiConfig.CertificateLogin(CertificateUser.valueOf(user), settings.bool("client-cert-auth-http"));
    }

    /** Rejects the flags for identities in certificates if they are malformed, or would have no effect. */
    void checkIdentities() throws ConfigException {
        checkAllowedUris("client-cert-allowed-uri", "trusted-ca-file");
        checkAllowedUris("peer-cert-allowed-uri", "peer-trusted-ca-file");
        if (settings.bool("client-cert-auth") && path("trusted-ca-file").isPresent()) return;
        var login = certificateLogin();
        var needs = " requires --client-cert-auth and --trusted-ca-file";
        if (login.overHttp()) throw new ConfigException("--client-cert-auth-http" + needs);
        if (login.user() != CertificateUser.CN) throw new ConfigException("--client-cert-user" + needs);
    }

    private void checkAllowedUris(String flag, String caFlag) throws ConfigException {
        try {
            var allowed = new AllowedUris(settings.list(flag));
            if (!allowed.isEmpty() && path(caFlag).isEmpty()) {
                throw new ConfigException("--" + flag + " requires --" + caFlag);
            }
        } catch (IllegalArgumentException e) {
            throw new ConfigException("--" + flag + ": " + e.getMessage());
        }
    }

    /** Reads the key files of JWTs as {@link #auth} does, and reports a failure. */
    public void checkKeyFiles(KeyFileReport report) {
        try {
            JwtSettings.parse(settings.text("auth-token"))
                    .ifPresent(jwt -> report.load("--auth-token", jwt.files(), this::tokens));
        } catch (ConfigException e) {
            throw new IllegalStateException("the member has started with this flag", e);
        }
    }

    private TokenProvider tokens() throws ConfigException, TlsException {
        var jwt = JwtSettings.parse(settings.text("auth-token")).orElse(null);
        if (jwt != null) return TokenKeys.read(jwt.method(), jwt.publicKey(), jwt.privateKey(), jwt.ttl());
        if (settings.text("auth-token").isEmpty()) return TokenProvider.None.INSTANCE;
        return new TokenProvider.Simple(Duration.ofSeconds(settings.number("auth-token-ttl")));
    }

    /**
     * Reads the TLS flags for clients or for peers.
     *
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
                settings.list(side + "cert-allowed-hostname"),
                new AllowedUris(settings.list(side + "cert-allowed-uri")));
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
