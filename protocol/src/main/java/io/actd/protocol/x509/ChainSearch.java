package io.actd.protocol.x509;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/**
 * One depth-first search for a valid chain from a leaf to a trusted certificate. There may be several candidates, as
 * with a renewed or cross-signed CA, and one valid chain is enough.
 *
 * <p>The JDK's {@link java.security.cert.CertPathBuilder} cannot do this. It stops at the first trusted certificate
 * even if that has expired, and it applies DNS constraints to common names.
 */
final class ChainSearch {
    /** The limit of Go. It bounds the signatures that a stranger can have verified. */
    private static final int MAX_CANDIDATES = 100;

    /** Certificates by the bytes of their subject. Unlike the JDK, Go does not normalize names. */
    static final class Pool {
        private final Map<ByteBuffer, List<X509Certificate>> bySubject;

        Pool(List<X509Certificate> certificates) {
            bySubject = certificates.stream()
                    .distinct()
                    .collect(Collectors.groupingBy(each ->
                            ByteBuffer.wrap(each.getSubjectX500Principal().getEncoded())));
        }

        List<X509Certificate> named(X500Principal subject) {
            return bySubject.getOrDefault(ByteBuffer.wrap(subject.getEncoded()), List.of());
        }
    }

    private final Pool trusted;
    private final List<X509Certificate> presented;
    private final Pool intermediates;
    private final ChainValidator.Purpose purpose;
    private final Instant time;

    /** The leaf, its issuer, and so on. */
    private final List<X509Certificate> chain = new ArrayList<>();

    private int candidates;

    /** Why the first chain whose signatures match was refused. */
    private @Nullable CertificateException refusal;

    /**
     * @param presented the leaf, and then other certificates in any order
     * @param time when the chain must be valid
     */
    ChainSearch(Pool trusted, List<X509Certificate> presented, ChainValidator.Purpose purpose, Instant time) {
        this.trusted = trusted;
        this.presented = presented;
        this.intermediates = new Pool(presented.subList(1, presented.size()));
        this.purpose = purpose;
        this.time = time;
    }

    /**
     * Returns a valid chain, which begins with the leaf and ends with a trusted certificate. They may be the same.
     *
     * @throws CertificateException if there is none
     */
    List<X509Certificate> find() throws CertificateException {
        var leaf = presented.get(0);
        Algorithms.checkKey(leaf);
        chain.add(leaf);
        if (trusted.named(leaf.getSubjectX500Principal()).contains(leaf) ? isValid() : extend()) return chain;
        throw refusal != null ? refusal : new CertificateException("x509: certificate signed by unknown authority");
    }

    /** Appends issuers until the chain is valid. Returns false, with the chain as it was, if no issuer leads there. */
    private boolean extend() throws CertificateException {
        var name = last().getIssuerX500Principal();
        for (var issuer : trusted.named(name)) {
            if (!append(issuer)) continue;
            if (isValid()) return true;
            chain.remove(chain.size() - 1);
        }
        for (var issuer : intermediates.named(name)) {
            if (!append(issuer)) continue;
            if (extend()) return true;
            chain.remove(chain.size() - 1);
        }
        return false;
    }

    /** Appends a certificate if it has signed the last one, and does not close a loop. */
    private boolean append(X509Certificate issuer) throws CertificateException {
        if (++candidates > MAX_CANDIDATES) {
            throw new CertificateException("x509: no valid chain among the first " + MAX_CANDIDATES + " candidates");
        }
        if (chain.stream().anyMatch(each -> isSameEntity(each, issuer))) return false;
        try {
            Algorithms.checkKey(issuer);
            Algorithms.checkSignature(last());
        } catch (CertificateException e) {
            return refuse(e);
        }
        try {
            last().verify(issuer.getPublicKey());
        } catch (GeneralSecurityException anotherCaOfThatName) {
            return false;
        }
        return chain.add(issuer);
    }

    /** Cross-signed and renewed certificates of one CA differ, but have its name and key (RFC 4158 §2.4.2). */
    private static boolean isSameEntity(X509Certificate one, X509Certificate other) {
        return one.getSubjectX500Principal().equals(other.getSubjectX500Principal())
                && one.getPublicKey().equals(other.getPublicKey())
                && CertificateNames.of(one).equals(CertificateNames.of(other));
    }

    private boolean isValid() {
        try {
            ChainValidator.validate(chain, purpose, time);
            return true;
        } catch (CertificateException e) {
            return refuse(e);
        }
    }

    private boolean refuse(CertificateException reason) {
        if (refusal == null) refusal = reason;
        return false;
    }

    private X509Certificate last() {
        return chain.get(chain.size() - 1);
    }
}
