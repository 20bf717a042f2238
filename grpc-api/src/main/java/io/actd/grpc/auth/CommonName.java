package io.actd.grpc.auth;

import java.security.cert.X509Certificate;
import javax.naming.NamingException;
import javax.naming.ldap.LdapName;

/** Extracts the common name of a certificate. By default it is the user name (spec A-20). */
public final class CommonName {
    private CommonName() {}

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
