package io.actd.node.tls;

import com.google.common.net.InetAddresses;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * The subject alternative names of a certificate.
 *
 * @param dns DNS names in lower case; may begin with {@code *.}
 * @param addresses IP addresses in canonical form
 */
record CertificateNames(List<String> dns, List<String> addresses) {
    private static final int DNS = 2;
    private static final int IP = 7;

    static CertificateNames of(X509Certificate certificate) {
        var dns = new ArrayList<String>();
        var addresses = new ArrayList<String>();
        try {
            var names = certificate.getSubjectAlternativeNames();
            for (var name : names == null ? List.<List<?>>of() : names) {
                var text = String.valueOf(name.get(1)).toLowerCase(Locale.ROOT);
                if (name.getFirst().equals(DNS)) dns.add(text);
                else if (name.getFirst().equals(IP)) addresses.add(canonical(text));
            }
        } catch (CertificateParsingException e) {
            return new CertificateNames(List.of(), List.of()); // unreadable names count as no names
        }
        return new CertificateNames(dns, addresses);
    }

    boolean isEmpty() {
        return dns.isEmpty() && addresses.isEmpty();
    }

    /**
     * Returns whether the certificate is valid for that host, a name or an IP address (RFC 6125: a wildcard stands for
     * one label).
     */
    boolean matches(String host) {
        if (InetAddresses.isInetAddress(host)) return addresses.contains(canonical(host));
        var name = host.toLowerCase(Locale.ROOT).replaceFirst("\\.$", "");
        var dot = name.indexOf('.');
        return dns.contains(name) || (dot > 0 && dns.contains("*" + name.substring(dot)));
    }

    private static String canonical(String address) {
        return InetAddresses.toAddrString(InetAddresses.forString(address));
    }
}
