package io.actd.node.tls;

import io.actd.extensions.api.KeyFileReport;
import io.actd.protocol.Pem;
import io.actd.protocol.ServerNames;
import io.actd.protocol.TlsException;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.IdentityCipherSuiteFilter;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.security.GeneralSecurityException;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the {@link SSLEngine} for each new connection. A changed certificate, key, CA file or CRL is reloaded for the
 * next connection (spec OP-111). While a new file is invalid, the old one stays in use and a warning is repeated.
 *
 * <p>Thread-safe.
 */
public final class TlsContext {
    private static final Logger log = LoggerFactory.getLogger(TlsContext.class);
    private static final long WARN_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

    /**
     * The material in use. Server and client roles have separate contexts, because they may present different
     * certificates.
     *
     * @param outgoing null if both roles present the same certificate
     * @param clientPorts filled lazily, because peers do not need the native library
     */
    private record Loaded(
            @Nullable KeyMaterial own,
            @Nullable KeyMaterial outgoing,
            List<X509Certificate> trustedCa,
            List<X509CRL> revoked,
            CertificateVerifier trust,
            SSLContext serverContext,
            SSLContext clientContext,
            Map<ApplicationProtocolConfig, SslContext> clientPorts) {}

    private interface Loader<T> {
        @Nullable
        T read() throws TlsException;
    }

    private final TlsSettings settings;
    private final List<Path> watched;
    private final RevocationCheck revocation;
    private volatile Loaded loaded;

    /** Written after {@link #loaded}. Empty while a file is invalid, so that it is reloaded later. */
    private volatile List<String> loadedStamp;

    private @Nullable List<String> rejectedStamp;
    private long warnedNanos;

    /**
     * Loads the files that the settings name.
     *
     * @throws TlsException if a file is missing, malformed or expired, or a key does not match its certificate
     */
    public TlsContext(TlsSettings settings) throws TlsException {
        this(settings, RevocationCheck.newExecutor());
    }

    /** @param checks runs the checks of established connections, which read files */
    TlsContext(TlsSettings settings, Executor checks) throws TlsException {
        this.settings = settings;
        this.revocation = new RevocationCheck(() -> current().trust(), checks);
        this.watched = Stream.concat(
                        Stream.of(settings.certificate(), settings.outgoing())
                                .flatMap(Optional::stream)
                                .flatMap(files -> Stream.of(files.certificate(), files.key())),
                        Stream.of(settings.trust().trustedCa(), settings.trust().crl())
                                .flatMap(Optional::stream))
                .toList();
        this.loadedStamp = stamp(watched);
        this.loaded = load(keys(settings.certificate()), keys(settings.outgoing()), trustedCa(), revocations());
    }

    private static @Nullable KeyMaterial keys(Optional<TlsSettings.KeyFiles> files) throws TlsException {
        return files.isPresent() ? KeyMaterial.read(files.get()) : null;
    }

    private List<X509Certificate> trustedCa() throws TlsException {
        var file = settings.trust().trustedCa();
        return file.isPresent() ? Pem.certificates(file.get()) : List.of();
    }

    private List<X509CRL> revocations() throws TlsException {
        return settings.trust().crl().isPresent()
                ? Pem.revocations(settings.trust().crl().get())
                : List.of();
    }

    private Loaded load(
            @Nullable KeyMaterial own,
            @Nullable KeyMaterial outgoing,
            List<X509Certificate> trustedCa,
            List<X509CRL> revoked)
            throws TlsException {
        try {
            var trust = new CertificateVerifier(settings, trustedCa, revoked);
            var serverContext = context(own, trust);
            var clientContext = outgoing == null ? serverContext : context(outgoing, trust);
            return new Loaded(
                    own, outgoing, trustedCa, revoked, trust, serverContext, clientContext, new ConcurrentHashMap<>());
        } catch (GeneralSecurityException | IOException e) {
            throw new TlsException("cannot set up TLS: " + e.getMessage(), e);
        }
    }

    private SslContext nettyContext(Loaded material, ApplicationProtocolConfig alpn) {
        var keys = material.own();
        var protocol = settings.protocol();
        var clientAuth = requiresClientCertificates() ? ClientAuth.REQUIRE : ClientAuth.NONE;
        if (keys != null && prefersOpenSsl() && isSupportedByOpenSsl(keys, material.trustedCa())) {
            try {
                return SslContextBuilder.forServer(keys.key(), keys.chain())
                        .keyStoreType(KeyMaterial.KEY_STORE_TYPE)
                        .sslProvider(SslProvider.OPENSSL)
                        .trustManager(material.trust())
                        .clientAuth(clientAuth)
                        .protocols(protocol.versions())
                        .ciphers(protocol.cipherSuites().isEmpty() ? null : protocol.cipherSuites())
                        .applicationProtocolConfig(alpn)
                        .build();
            } catch (SSLException e) {
                log.atWarn()
                        .addKeyValue("error", e.getMessage())
                        .log("cannot use OpenSSL; using the JDK's TLS for clients");
            }
        }
        var parameters = parameters(server(material.serverContext()));
        return new JdkSslContext(
                material.serverContext(),
                false,
                List.of(parameters.getCipherSuites()),
                IdentityCipherSuiteFilter.INSTANCE,
                alpn,
                clientAuth,
                parameters.getProtocols(),
                false);
    }

    /**
     * Returns whether to use BoringSSL where possible, which by default is only without client certificates. Netty
     * cannot make BoringSSL ask for every type of client key, and a client reveals its key only after the provider is
     * chosen.
     */
    private boolean prefersOpenSsl() {
        return switch (settings.protocol().provider()) {
            case AUTO -> !requiresClientCertificates();
            case BORINGSSL -> true;
            case JDK -> false;
        };
    }

    /**
     * Returns whether BoringSSL is available, and can use these certificates and the configured cipher suites. Netty's
     * BoringSSL needs a fraction of the JDK's CPU time for a handshake, but supports fewer keys and cipher suites. It
     * also refuses an ECDSA certificate whose key usage lacks digitalSignature.
     */
    private boolean isSupportedByOpenSsl(KeyMaterial keys, List<X509Certificate> trustedCa) {
        return OpenSsl.isAvailable()
                && keys.allowsSignatures()
                && settings.protocol().cipherSuites().stream().allMatch(OpenSsl::isCipherSuiteAvailable)
                && Stream.concat(keys.chain().stream(), trustedCa.stream())
                        .map(X509Certificate::getPublicKey)
                        .allMatch(key -> key instanceof RSAPublicKey
                                || (key instanceof ECPublicKey ec
                                        && ec.getParams().getOrder().bitLength() <= 384));
    }

    static SSLContext context(@Nullable KeyMaterial keys, TrustManager trust)
            throws GeneralSecurityException, IOException {
        var context = SSLContext.getInstance("TLS");
        context.init(keys == null ? null : keys.managers(), new TrustManager[] {trust}, null);
        return context;
    }

    /**
     * Returns the current contexts. They are replaced if a file has changed, or if a chain that they have accepted has
     * expired. A new context can resume no session of an older one, so no session outlives the expiry or revocation of
     * a certificate, or the removal of its CA.
     */
    private Loaded current() {
        var stamp = stamp(watched);
        var material = stamp.equals(loadedStamp) ? loaded : reload(stamp);
        return material.trust().hasAcceptedChainExpired() ? dropSessions() : material;
    }

    private synchronized Loaded dropSessions() {
        var before = loaded;
        if (!before.trust().hasAcceptedChainExpired()) return before;
        try {
            loaded = load(before.own(), before.outgoing(), before.trustedCa(), before.revoked());
            return loaded;
        } catch (TlsException e) {
            throw new IllegalStateException("the same material has been loaded before", e);
        }
    }

    /** Detects changes to files without reading them. Follows symbolic links, which mounted Kubernetes secrets use. */
    private static List<String> stamp(List<Path> paths) {
        return paths.stream().map(TlsContext::stamp).toList();
    }

    private static String stamp(Path path) {
        try {
            var file = Files.readAttributes(path, BasicFileAttributes.class);
            return file.lastModifiedTime() + " " + file.size() + " " + file.fileKey();
        } catch (IOException e) {
            return "unreadable";
        }
    }

    private synchronized Loaded reload(List<String> stamp) {
        if (stamp.equals(loadedStamp)) return loaded;
        long now = System.nanoTime();
        boolean triedBefore = Objects.equals(stamp, rejectedStamp);
        if (triedBefore && now - warnedNanos < WARN_INTERVAL_NANOS) return loaded;
        // Files are reloaded independently: a malformed certificate must not block a revocation.
        var errors = new ArrayList<String>();
        var before = loaded;
        try {
            loaded = load(
                    loadOrKeep(() -> keys(settings.certificate()), before.own(), errors),
                    loadOrKeep(() -> keys(settings.outgoing()), before.outgoing(), errors),
                    Objects.requireNonNull(loadOrKeep(this::trustedCa, before.trustedCa(), errors)),
                    Objects.requireNonNull(loadOrKeep(this::revocations, before.revoked(), errors)));
            loadedStamp = errors.isEmpty() ? stamp : List.of();
        } catch (TlsException e) {
            errors.add(String.valueOf(e.getMessage()));
        }
        if (errors.isEmpty()) {
            rejectedStamp = null;
            log.atInfo().addKeyValue("files", watched).log("reloaded TLS files");
        } else {
            rejectedStamp = stamp;
            warnedNanos = now;
            log.atWarn()
                    .addKeyValue("error", String.join("; ", errors))
                    .log("failed to reload TLS files; keeping the previous ones");
        }
        return loaded;
    }

    private static <T> @Nullable T loadOrKeep(Loader<T> loader, @Nullable T old, List<String> errors) {
        try {
            return loader.read();
        } catch (TlsException e) {
            errors.add(String.valueOf(e.getMessage()));
            return old;
        }
    }

    /**
     * Reports the certificates that a new connection would use, and loads the files as a start would. Blocking I/O.
     *
     * @param prefix that of the flags: {@code --} or {@code --peer-}
     * @param crlFlag the flag of the revocation list
     */
    public void checkKeyFiles(String prefix, String crlFlag, KeyFileReport report) {
        var now = current();
        var own = chain(now.own());
        var outgoing = chain(now.outgoing());
        report.addCertificates(prefix + (settings.selfSigned() ? "auto-tls" : "cert-file"), own);
        report.addCertificates(prefix + "client-cert-file", outgoing);
        var caFlag = prefix + "trusted-ca-file";
        report.addAuthorities(
                caFlag,
                now.trustedCa(),
                Stream.concat(own.stream(), outgoing.stream()).toList());
        report.addRevocationLists(crlFlag, now.revoked());

        settings.certificate().ifPresent(files -> {
            if (settings.selfSigned()) SelfSignedCertificate.check(prefix + "auto-tls", files, report);
            else checkKeys(prefix, files, report);
        });
        settings.outgoing().ifPresent(files -> checkKeys(prefix + "client-", files, report));
        settings.trust().trustedCa().ifPresent(file -> report.load(caFlag, List.of(file), this::trustedCa));
        settings.trust().crl().ifPresent(file -> report.load(crlFlag, List.of(file), () -> Pem.revocations(file)));
    }

    private static List<X509Certificate> chain(@Nullable KeyMaterial keys) {
        return keys == null ? List.of() : keys.chain();
    }

    private static void checkKeys(String prefix, TlsSettings.KeyFiles files, KeyFileReport report) {
        report.load(
                prefix + "cert-file or " + prefix + "key-file",
                List.of(files.certificate(), files.key()),
                () -> KeyMaterial.read(files));
    }

    /** Returns the context for a new connection to a client port, which offers these protocols. */
    public SslContext clientPort(ApplicationProtocolConfig alpn) {
        var material = current();
        var context = material.clientPorts().computeIfAbsent(alpn, absent -> nettyContext(material, alpn));
        return canLoseTrust() ? revocation.watching(context, material.trust()) : context;
    }

    /** Closes a connection within seconds if the other side's certificate is revoked, or its CA is removed. */
    void closeWhenRevoked(SslHandler handler) {
        if (canLoseTrust()) revocation.watch(handler, null);
    }

    private boolean canLoseTrust() {
        return settings.trust().crl().isPresent()
                || settings.trust().trustedCa().isPresent();
    }

    /** Returns whether the URI name of a certificate is among those that are explicitly allowed. */
    boolean allowsUriOf(X509Certificate certificate) {
        return settings.trust().allowedUris().matches(certificate);
    }

    /** Returns the engine for an incoming connection. */
    public SSLEngine server() {
        return server(current().serverContext());
    }

    private SSLEngine server(SSLContext context) {
        var engine = context.createSSLEngine();
        engine.setUseClientMode(false);
        var parameters = parameters(engine);
        parameters.setNeedClientAuth(requiresClientCertificates());
        engine.setSSLParameters(parameters);
        return engine;
    }

    /** Returns the engine for a connection to that host, whose certificate must be valid for it. */
    public SSLEngine client(String host, int port) {
        var engine = current().clientContext().createSSLEngine(host, port);
        engine.setUseClientMode(true);
        var parameters = parameters(engine);
        if (!settings.selfSigned()) parameters.setEndpointIdentificationAlgorithm("HTTPS");
        engine.setSSLParameters(parameters);
        ServerNames.indicate(engine);
        return engine;
    }

    private SSLParameters parameters(SSLEngine engine) {
        var protocol = settings.protocol();
        var parameters = engine.getSSLParameters();
        parameters.setProtocols(protocol.versions().toArray(String[]::new));
        if (!protocol.cipherSuites().isEmpty()) {
            // The cipher suites of TLS 1.3 are not configurable (spec OP-117).
            var fixed = Stream.of(parameters.getCipherSuites()).filter(CipherSuites::isTls13);
            parameters.setCipherSuites(
                    Stream.concat(fixed, protocol.cipherSuites().stream()).toArray(String[]::new));
        }
        return parameters;
    }

    /** Returns whether clients must present a certificate. A trusted CA file implies that (spec OP-110). */
    public boolean requiresClientCertificates() {
        return settings.trust().requireClientCert()
                || settings.trust().trustedCa().isPresent();
    }
}
