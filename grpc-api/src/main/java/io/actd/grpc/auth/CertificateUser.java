package io.actd.grpc.auth;

import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** Which name in a client's certificate is its user name. */
public enum CertificateUser {
    /** The common name, as in etcd (spec A-20). */
    CN,
    /** The whole URI name, such as a SPIFFE ID. */
    URI,
    /** The URI name, or the common name of a certificate that has no URI. */
    URI_OR_CN;

    private static final String SESSION_KEY = CertificateUser.class.getName();

    /**
     * Returns the user name in a certificate; empty if it names nobody. Several URIs name nobody (X509-SVID §2),
     * because their order has no meaning.
     */
    public String nameIn(ClientCertificate certificate) {
        var uris = certificate.uris();
        if (this == CN || (this == URI_OR_CN && uris.isEmpty())) return certificate.commonName();
        return uris.size() == 1 ? uris.getFirst() : "";
    }

    /** Records the user name in a session whose handshake is complete, for {@link #of}. */
    public void assignTo(SSLSession session) {
        var certificate = ClientCertificate.of(session);
        if (certificate != null) session.putValue(SESSION_KEY, nameIn(certificate));
    }

    /** Returns the name that {@link #assignTo} has recorded; null if the client has presented no certificate. */
    public static @Nullable String of(SSLSession session) {
        return (String) session.getValue(SESSION_KEY);
    }
}
