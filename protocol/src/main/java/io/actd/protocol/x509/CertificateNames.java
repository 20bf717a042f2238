package io.actd.protocol.x509;

import com.google.common.net.InetAddresses;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The subject alternative names of a certificate.
 *
 * @param dns DNS names in lower case; may begin with {@code *.}
 * @param addresses IP addresses in canonical form
 * @param uris URIs as they are written, such as a SPIFFE ID
 */
public record CertificateNames(List<String> dns, List<String> addresses, List<String> uris) {
    static final String OID = "2.5.29.17";

    private static final int DNS = 2;
    private static final int URI = 6;
    private static final int IP = 7;

    /** Reads the names. The common name is not one of them. */
    public static CertificateNames of(X509Certificate certificate) {
        var dns = new ArrayList<String>();
        var addresses = new ArrayList<String>();
        var uris = new ArrayList<String>();
        try {
            var names = certificate.getSubjectAlternativeNames();
            for (var name : names == null ? List.<List<?>>of() : names) {
                var text = String.valueOf(name.get(1)).toLowerCase(Locale.ROOT);
                if (name.get(0).equals(DNS)) dns.add(text);
                else if (name.get(0).equals(URI)) uris.add(String.valueOf(name.get(1)));
                else if (name.get(0).equals(IP) && InetAddresses.isInetAddress(text)) addresses.add(canonical(text));
            }
        } catch (CertificateParsingException e) {
            return new CertificateNames(List.of(), List.of(), List.of()); // unreadable names count as no names
        }
        return new CertificateNames(dns, addresses, uris);
    }

    /**
     * Returns the URI that identifies the holder. A certificate with several has no such identity (X509-SVID §2), and
     * neither has one without any.
     */
    public Optional<String> onlyUri() {
        return uris.size() == 1 ? Optional.of(uris.get(0)) : Optional.empty();
    }

    /** Returns whether the certificate names no host. */
    public boolean isEmpty() {
        return dns.isEmpty() && addresses.isEmpty();
    }

    /**
     * Returns whether the certificate is valid for that host, a name or an IP address (RFC 6125: a wildcard stands for
     * one label).
     */
    public boolean matches(String host) {
        var address = host.replaceAll("^\\[|(%.*)?]$|%.*$", ""); // without the brackets and the zone of IPv6
        if (InetAddresses.isInetAddress(address)) return addresses.contains(canonical(address));
        var name = host.toLowerCase(Locale.ROOT).replaceFirst("\\.$", "");
        var dot = name.indexOf('.');
        return dns.contains(name)
                || dns.contains(host.toLowerCase(Locale.ROOT))
                || (dot > 0 && dns.contains("*" + name.substring(dot)));
    }

    @Override
    public String toString() {
        return Stream.concat(dns.stream(), addresses.stream()).toList().toString();
    }

    private static String canonical(String address) {
        return InetAddresses.toAddrString(InetAddresses.forString(address));
    }
}
