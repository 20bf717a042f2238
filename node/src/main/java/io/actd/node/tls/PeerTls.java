package io.actd.node.tls;

import com.google.common.base.Suppliers;
import com.google.common.net.InetAddresses;
import io.actd.actors.peer.transport.PeerSecret;
import io.actd.actors.peer.transport.TlsProvider;
import io.actd.persistence.environment.UncheckedIo;
import io.actd.protocol.x509.CertificateNames;
import io.netty.handler.ssl.SslHandler;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.apache.pekko.remote.artery.tcp.SSLEngineProvider;
import org.jspecify.annotations.Nullable;
import scala.Option;

/**
 * TLS between members. If client certificates are required, one that names hosts must name the address that the
 * connection comes from, as in etcd (spec OP-113), or the host of a member, which also works through a proxy or NAT. An
 * allowed URI name takes the place of these hosts. Thread-safe.
 */
public final class PeerTls implements TlsProvider {
    private final Callable<TlsContext> opener;
    private final Supplier<Collection<String>> memberHosts;
    private final PeerSecret secret;
    private final Supplier<SecretTls> secretTls;
    private @Nullable TlsContext context;

    /**
     * Creates a provider that loads its certificates lazily.
     *
     * @param opener called on first use; a member that listens on http needs TLS only if a peer has an https URL
     * @param memberHosts the hosts of all known members; if empty, every trusted certificate is accepted
     */
    public PeerTls(Callable<TlsContext> opener, Supplier<Collection<String>> memberHosts, PeerSecret secret) {
        this.opener = opener;
        this.memberHosts = memberHosts;
        this.secret = secret;
        this.secretTls = Suppliers.memoize(() -> new SecretTls(secret));
    }

    @Override
    public PeerSecret secret() {
        return secret;
    }

    @Override
    public SSLEngine arteryServer() {
        return secret.isRequired()
                ? secretTls.get().engine(false)
                : UncheckedIo.get(PeerTls.this::context).server();
    }

    private synchronized TlsContext context() throws SSLException {
        try {
            if (context == null) context = opener.call();
            return context;
        } catch (Exception e) {
            throw new SSLException(e.getMessage(), e);
        }
    }

    @Override
    public SSLEngine server() throws SSLException {
        return context().server();
    }

    @Override
    public SSLEngine client(String host, int port) throws SSLException {
        return context().client(host, port);
    }

    @Override
    public SSLEngine loopbackClient() throws SSLException {
        if (secret.isRequired()) return secretTls.get().engine(true);
        var engine = context().client("localhost", -1);
        var parameters = engine.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("");
        engine.setSSLParameters(parameters);
        return engine;
    }

    @Override
    public void verifyClient(SSLSession session, SocketAddress remote) throws SSLException {
        if (!context().requiresClientCertificates() || !(remote instanceof InetSocketAddress source)) return;
        var certificate = certificate(session);
        if (context().allowsUriOf(certificate)) return;
        var names = CertificateNames.of(certificate);
        var hosts = memberHosts.get();
        var address = source.getAddress();
        // The checks that need no DNS lookup come first.
        if (names.isEmpty()
                || hosts.isEmpty()
                || covers(names, address)
                || hosts.stream().anyMatch(names::matches)) {
            return;
        }
        if (resolvesTo(names, address)) return;
        if (!names.addresses().isEmpty()
                && hosts.stream().flatMap(host -> resolve(host).stream()).anyMatch(member -> covers(names, member))) {
            return;
        }
        throw new SSLPeerUnverifiedException("the certificate of " + certificate.getSubjectX500Principal() + " is for "
                + names + ", which is neither " + address.getHostAddress()
                + " nor the host of a member");
    }

    @Override
    public void closeWhenRevoked(SslHandler handler) throws SSLException {
        context().closeWhenRevoked(handler);
    }

    private static X509Certificate certificate(SSLSession session) throws SSLPeerUnverifiedException {
        return (X509Certificate) session.getPeerCertificates()[0];
    }

    private static boolean covers(CertificateNames names, InetAddress address) {
        return names.matches(InetAddresses.toAddrString(address));
    }

    /**
     * Returns whether one of a certificate's DNS names stands for the address. A wildcard is compared with the result
     * of a reverse lookup.
     */
    private static boolean resolvesTo(CertificateNames names, InetAddress address) {
        return names.dns().stream()
                .anyMatch(name -> name.startsWith("*.")
                        ? names.matches(address.getCanonicalHostName())
                        : resolve(name).contains(address));
    }

    private static List<InetAddress> resolve(String host) {
        try {
            return List.of(InetAddress.getAllByName(host));
        } catch (UnknownHostException e) {
            return List.of();
        }
    }

    /**
     * Returns TLS for Artery: with the secret if that is required, and otherwise with the peer certificates. The peer
     * port has verified the names in a client's certificate before Artery sees it.
     */
    public SSLEngineProvider forArtery() {
        return new SSLEngineProvider() {
            @Override
            public SSLEngine createServerSSLEngine(String hostname, int port) {
                return arteryServer();
            }

            @Override
            public SSLEngine createClientSSLEngine(String hostname, int port) {
                if (secret.isRequired()) return secretTls.get().engine(true);
                return UncheckedIo.get(PeerTls.this::context).client(hostname.replaceFirst("\\.$", ""), port);
            }

            @Override
            public Option<Throwable> verifyClientSession(String hostname, SSLSession session) {
                return Option.empty();
            }

            @Override
            public Option<Throwable> verifyServerSession(String hostname, SSLSession session) {
                return Option.empty();
            }
        };
    }
}
