package io.actd.grpc.auth;

import io.actd.protocol.x509.CertificateNames;
import io.actd.requests.Caller;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * What identifies the certificate of a client. Its CA has chosen the texts, so a log must escape them.
 *
 * @param subject the distinguished name as in RFC 2253; empty if there is none, as SPIFFE allows
 * @param commonName the last one in the subject; empty if there is none
 * @param uris the URIs among the subject alternative names; a SPIFFE certificate has exactly one
 * @param serial the serial number in hexadecimal, in lower case and without leading zeros
 */
public record ClientCertificate(String subject, String commonName, List<String> uris, String serial)
        implements Caller.Certificate {
    private static final String SESSION_KEY = ClientCertificate.class.getName();
    private static final Object NONE = new Object();

    public ClientCertificate {
        uris = List.copyOf(uris);
    }

    /** Returns the certificate that the client has presented, or null for none. It is cached in the session. */
    public static @Nullable ClientCertificate of(SSLSession session) {
        var cached = session.getValue(SESSION_KEY);
        if (cached == null) {
            cached = read(session);
            session.putValue(SESSION_KEY, cached);
        }
        return cached instanceof ClientCertificate certificate ? certificate : null;
    }

    /** Reads the names and the serial number of a certificate. */
    public static ClientCertificate of(X509Certificate certificate) {
        return new ClientCertificate(
                certificate.getSubjectX500Principal().getName(),
                CommonName.of(certificate),
                CertificateNames.of(certificate).uris(),
                certificate.getSerialNumber().toString(16));
    }

    private static Object read(SSLSession session) {
        try {
            return session.getPeerCertificates()[0] instanceof X509Certificate leaf ? of(leaf) : NONE;
        } catch (SSLPeerUnverifiedException e) {
            return NONE;
        }
    }
}
