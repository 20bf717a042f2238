package io.actd.node.server;

import io.actd.actors.member.MemberApi;
import io.actd.actors.peer.transport.PeerSecret;
import io.actd.extensions.api.AutoJoin;
import io.actd.extensions.api.BadValueException;
import io.actd.extensions.api.ConfigException;
import io.actd.extensions.api.KeyFileReport;
import io.actd.extensions.api.SavedText;
import io.actd.extensions.api.Url;
import io.actd.node.config.NodeConfig;
import io.actd.node.tls.SelfSignedCertificate;
import io.actd.node.tls.TlsContext;
import io.actd.node.tls.TlsSettings;
import io.actd.protocol.TlsException;
import io.actd.protocol.api.Member;
import io.actd.requests.AuthConfig;
import java.io.FileInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The TLS contexts and the authentication of a running member.
 *
 * @param clients for {@code https} client, metrics and management URLs; empty if there are none
 * @param peers for {@code https} peer URLs; empty if there are none
 * @param auth how clients authenticate
 */
record Security(Optional<TlsContext> clients, Optional<TlsContext> peers, PeerSecret peerSecret, AuthConfig auth) {
    private static final Logger log = LoggerFactory.getLogger(Security.class);
    private static final int MAX_SECRET_FILE_BYTES = 4096;

    /** Loads all files, or generates self-signed certificates in the data directory, which must exist (spec OP-116). */
    static Security open(NodeConfig config) throws StartupException, ConfigException, TlsException {
        var nodeUrls = config.urls();
        var clientUrls = Stream.of(nodeUrls.clients(), nodeUrls.http(), nodeUrls.metrics(), nodeUrls.management())
                .flatMap(List::stream)
                .toList();
        return new Security(
                open(config, "client", config.security().clients(), clientUrls),
                open(config, "peer", config.security().peers(), nodeUrls.peers()),
                peerSecret(config),
                config.security().auth());
    }

    /**
     * Reads the peer secret, and requires either it or peer certificates in a mode with automatic joins. If processes
     * join by themselves, whoever is admitted to the peer port can become a member.
     */
    private static PeerSecret peerSecret(NodeConfig config) throws StartupException {
        var file = config.flags().optional("peer-secret-file").map(Path::of);
        var secret = file.isPresent() ? readSecret(file.get()) : PeerSecret.NONE;
        var tls = config.security().peers();
        var autoJoin = config.bootstrap().autoJoin();
        var urls = Stream.of(
                config.urls().peers(),
                config.urls().advertisedPeers(),
                autoJoin.map(AutoJoin::discoveryUrls).orElse(List.of()));
        boolean certificates = !tls.selfSigned()
                && tls.trust().trustedCa().isPresent()
                && urls.flatMap(List::stream).allMatch(Url::secure);
        if (autoJoin.isPresent() && !secret.isRequired() && !certificates) {
            throw new StartupException(autoJoin.get().flag()
                    + " requires peer authentication: set --peer-secret-file (without the line \"none\"),"
                    + " or use only https peer and discovery URLs with --peer-cert-file and --peer-trusted-ca-file");
        }
        if (file.isPresent() && !secret.isRequired()) {
            log.warn("--peer-secret-file has the line \"none\"; accepting peers without a secret");
        }
        return secret;
    }

    private static PeerSecret readSecret(Path file) throws StartupException {
        try (var in = new FileInputStream(file.toFile())) {
            var bytes = in.readNBytes(MAX_SECRET_FILE_BYTES);
            if (in.read() >= 0) throw new IOException("longer than " + MAX_SECRET_FILE_BYTES + " bytes");
            return PeerSecret.parse(SavedText.decode(bytes));
        } catch (IOException | IllegalArgumentException e) {
            throw new StartupException("--peer-secret-file " + file + ": " + e.getMessage(), e);
        }
    }

    /**
     * Returns the context for peers. Without an {@code https} listen URL it is opened now, to dial peers that have such
     * a URL.
     */
    TlsContext peersOrOpen(NodeConfig config) throws TlsException {
        if (peers.isPresent()) return peers.get();
        var hosts = config.urls().peers().stream().map(Url::host).toList();
        return context(config, "peer", config.security().peers(), hosts);
    }

    /** Reports the certificates that clients and peers depend on, and the files that {@link #open} would fail on. */
    void checkKeyFiles(NodeConfig config, KeyFileReport report) {
        clients.ifPresent(tls -> tls.checkKeyFiles("--", "--client-crl-file", report));
        peers.ifPresent(tls -> tls.checkKeyFiles("--peer-", "--peer-crl-file", report));
        config.flags()
                .optional("peer-secret-file")
                .map(Path::of)
                .ifPresent(file -> report.load("--peer-secret-file", List.of(file), () -> readSecret(file)));
        config.security().checkKeyFiles(report);
    }

    private static Optional<TlsContext> open(NodeConfig config, String side, TlsSettings settings, List<Url> urls)
            throws TlsException {
        var secure = urls.stream()
                .filter(Url::secure)
                .map(url -> url.unix() ? "localhost" : url.host())
                .toList();
        if (secure.isEmpty()) return Optional.empty();
        return Optional.of(context(config, side, settings, secure));
    }

    private static TlsContext context(NodeConfig config, String side, TlsSettings settings, List<String> hosts)
            throws TlsException {
        if (!settings.selfSigned()) return new TlsContext(settings);
        var directory = config.dataDir().resolve("fixtures").resolve(side);
        int years = Math.clamp(config.flags().number("self-signed-cert-validity"), 1, 1000);
        return new TlsContext(settings.with(SelfSignedCertificate.loadOrCreate(directory, hosts, years)));
    }

    /**
     * Returns the hosts of all members, from the flags and, once loaded, the membership. Returns an empty set, which
     * admits any host, if this member bootstrapped its cluster and neither source names another member: it may have
     * lost its disk, and only peers that it no longer knows can report that.
     *
     * @param member null before the store is open
     */
    static Set<String> memberHosts(NodeConfig config, @Nullable MemberApi member) {
        if (config.flags().bool("peer-skip-client-san-verification")) return Set.of();
        var hosts = new HashSet<String>();
        config.bootstrap().autoJoin().ifPresent(mode -> mode.discoveryUrls().forEach(url -> hosts.add(url.host())));
        config.bootstrap().initialCluster().values().forEach(urls -> urls.forEach(url -> hosts.add(url.host())));
        var members =
                member == null ? List.<Member>of() : member.state().members().all();
        boolean bootstrapped =
                member != null && !member.disk().incarnation().initialDisks().isEmpty();
        if (bootstrapped
                && members.size() < 2
                && config.bootstrap().initialCluster().size() < 2) {
            return Set.of();
        }
        for (var other : members) {
            for (var url : other.getPeerURLsList()) {
                try {
                    hosts.add(Url.parse(url).host());
                } catch (BadValueException e) {
                    log.atWarn().addKeyValue("url", url).log("ignoring malformed peer URL in membership");
                }
            }
        }
        return hosts;
    }
}
