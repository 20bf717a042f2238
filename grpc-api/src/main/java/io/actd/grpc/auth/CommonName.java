package io.actd.grpc.auth;

import java.security.cert.X509Certificate;
import javax.naming.NamingException;
import javax.naming.ldap.LdapName;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** Extracts the common name of a certificate. With {@code --client-cert-auth} it is the user name (spec A-20). */
public final class CommonName {
    private static final String SESSION_KEY = CommonName.class.getName();
    private static final Object NONE = new Object();

    private CommonName() {}

    /**
     * Returns the common name of the client certificate, or null if the client presented none. The result is cached in
     * the session.
     */
    public static @Nullable String of(SSLSession session) {
        var cached = session.getValue(SESSION_KEY);
        if (cached != null) return cached instanceof String name ? name : null;
        try {
            if (!(session.getPeerCertificates()[0] instanceof X509Certificate certificate)) return null;
            var name = of(certificate);
            session.putValue(SESSION_KEY, name);
            return name;
        } catch (SSLPeerUnverifiedException e) {
            session.putValue(SESSION_KEY, NONE);
            return null;
        }
    }

    /** Returns the last common name if there are several, as Go does; empty if there is none. */
    public static String of(X509Certificate certificate) {
        var name = "";
        try {
            for (var rdn : new LdapName(certificate.getSubjectX500Principal().getName()).getRdns()) {
                var match = rdn.toAttributes().get("CN");
                if (match != null) name = String.valueOf(match.get());
            }
        } catch (NamingException e) {
            return "";
        }
        return name;
    }
}
