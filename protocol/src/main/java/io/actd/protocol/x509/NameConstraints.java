package io.actd.protocol.x509;

import com.google.common.base.Ascii;
import com.google.common.net.HostAndPort;
import com.google.common.net.InetAddresses;
import java.net.URI;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.ASN1String;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.GeneralSubtree;
import org.jspecify.annotations.Nullable;

/**
 * The names that a CA may and may not certify (RFC 5280 §4.2.1.10), as Go reads them. They apply only to subject
 * alternative names. Unlike in the validators of the JDK and of Bouncy Castle, a domain includes its subdomains also
 * for email addresses and URIs.
 */
final class NameConstraints {
    static final String OID = "2.5.29.30";

    /** Bounds the work that the holder of a constrained CA can cause. */
    private static final long MAX_COMPARISONS = 250_000;

    private static final Set<Integer> KNOWN_TYPES = Set.of(
            GeneralName.dNSName, GeneralName.iPAddress, GeneralName.rfc822Name, GeneralName.uniformResourceIdentifier);

    private final List<GeneralName> permitted;
    private final List<GeneralName> excluded;

    private NameConstraints(X509Certificate ca) {
        var extension = org.bouncycastle.asn1.x509.NameConstraints.getInstance(octets(ca.getExtensionValue(OID)));
        permitted = bases(extension.getPermittedSubtrees());
        excluded = bases(extension.getExcludedSubtrees());
    }

    /**
     * Requires that the name constraints of a CA allow all names of the certificates below it.
     *
     * @throws CertificateException if they do not, or if a constraint or a name cannot be understood
     */
    static void check(X509Certificate ca, List<X509Certificate> below) throws CertificateException {
        try {
            var constraints = new NameConstraints(ca);
            if (ca.getCriticalExtensionOIDs().contains(OID) && !constraints.hasOnlyKnownTypes()) {
                throw ChainValidator.invalid(ca, "has a critical name constraint of an unsupported type");
            }
            var names =
                    below.stream().flatMap(NameConstraints::alternativeNames).toList();
            if ((long) names.size() * (constraints.permitted.size() + constraints.excluded.size()) > MAX_COMPARISONS) {
                throw ChainValidator.invalid(ca, "has too many name constraints for " + names.size() + " names");
            }
            for (var name : names) {
                if (!constraints.allows(name)) throw ChainValidator.invalid(ca, "may not certify " + text(name));
            }
        } catch (RuntimeException e) { // Bouncy Castle reports malformed ASN.1 with exceptions of many types
            throw ChainValidator.invalid(ca, "has name constraints that cannot be applied: " + e.getMessage());
        }
    }

    private static List<GeneralName> bases(GeneralSubtree @Nullable [] subtrees) {
        return subtrees == null
                ? List.of()
                : Stream.of(subtrees).map(GeneralSubtree::getBase).toList();
    }

    /** The JDK would return no names at all if it could not parse one of them. */
    private static Stream<GeneralName> alternativeNames(X509Certificate certificate) {
        var extension = certificate.getExtensionValue(CertificateNames.OID);
        return extension == null
                ? Stream.empty()
                : Stream.of(GeneralNames.getInstance(octets(extension)).getNames());
    }

    private boolean hasOnlyKnownTypes() {
        return Stream.concat(permitted.stream(), excluded.stream())
                .allMatch(base -> KNOWN_TYPES.contains(base.getTagNo()));
    }

    private boolean allows(GeneralName name) {
        int type = name.getTagNo();
        if (!KNOWN_TYPES.contains(type)) return true;
        var domain = type == GeneralName.iPAddress ? "" : domain(name);
        var permitting = ofType(permitted, type);
        return (permitting.isEmpty() || permitting.stream().anyMatch(base -> includes(base, name, domain)))
                && ofType(excluded, type).stream()
                        .noneMatch(base -> includes(base, name, domain) || isMatchedByWildcard(base, domain));
    }

    private static List<GeneralName> ofType(List<GeneralName> bases, int type) {
        return bases.stream().filter(base -> base.getTagNo() == type).toList();
    }

    /** Returns the domain of a DNS name, an email address or a URI, in lower case. */
    private static String domain(GeneralName name) {
        var domain = text(name);
        if (name.getTagNo() == GeneralName.uniformResourceIdentifier) {
            var authority = URI.create(domain).getRawAuthority();
            domain = authority == null
                    ? ""
                    : HostAndPort.fromString(afterAt(authority)).getHost();
            if (domain.isEmpty() || InetAddresses.isInetAddress(domain)) throw malformed(name);
        } else if (name.getTagNo() == GeneralName.rfc822Name) {
            if (domain.indexOf('@') < 1) throw malformed(name);
            domain = afterAt(domain);
        }
        // With a final dot, a name would escape an exclusion.
        if (domain.startsWith(".") || domain.endsWith(".") || domain.contains("..")) throw malformed(name);
        return Ascii.toLowerCase(domain);
    }

    private static boolean includes(GeneralName base, GeneralName name, String domain) {
        if (base.getTagNo() == GeneralName.iPAddress) {
            return isInNetwork(octets(name.getName()), octets(base.getName()));
        }
        var constraint = text(base);
        int at = constraint.lastIndexOf('@');
        if (base.getTagNo() == GeneralName.rfc822Name && at >= 0) {
            return text(name).startsWith(constraint.substring(0, at + 1))
                    && Ascii.equalsIgnoreCase(text(name), constraint);
        }
        var suffix = Ascii.toLowerCase(constraint);
        return suffix.isEmpty()
                || domain.equals(suffix)
                || domain.endsWith(suffix.startsWith(".") ? suffix : "." + suffix);
    }

    /** A certificate for {@code *.example.com} is also one for an excluded {@code db.example.com}. */
    private static boolean isMatchedByWildcard(GeneralName base, String domain) {
        if (!domain.startsWith("*.")) return false;
        var constraint = Ascii.toLowerCase(text(base));
        return constraint.substring(constraint.indexOf('.') + 1).equals(domain.substring(2));
    }

    /** @param network an address, followed by a mask of the same length */
    private static boolean isInNetwork(byte[] address, byte[] network) {
        if (network.length != 2 * address.length) return false;
        for (int i = 0; i < address.length; i++) {
            if (((address[i] ^ network[i]) & network[address.length + i]) != 0) return false;
        }
        return true;
    }

    private static byte[] octets(Object octetString) {
        return ASN1OctetString.getInstance(octetString).getOctets();
    }

    private static String text(GeneralName name) {
        return name.getName() instanceof ASN1String string ? string.getString() : "one of the IP addresses";
    }

    private static String afterAt(String text) {
        return text.substring(text.lastIndexOf('@') + 1);
    }

    private static IllegalArgumentException malformed(GeneralName name) {
        return new IllegalArgumentException(text(name) + " has no valid domain");
    }
}
