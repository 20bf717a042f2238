package io.actd.extensions.api;

import com.google.common.base.Ascii;
import io.actd.protocol.peer.PeerProto.CertificateValidity;
import io.actd.protocol.peer.PeerProto.KeyFileError;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;

/**
 * Collects the certificates that a member depends on, and the files with keys, certificates or secrets that its next
 * start would fail to load. Not thread-safe.
 */
public final class KeyFileReport {
    private static final int MAX_ERROR_CHARS = 1000;

    /** A CA that lasts no longer than this is rotated by a program, which leaves it in the bundle until it expires. */
    private static final Duration SHORT_LIFETIME = Duration.ofDays(30);

    private static final Comparator<X509Certificate> BY_EXPIRY = Comparator.comparing(X509Certificate::getNotAfter);

    private final Instant now;
    private final List<CertificateValidity> certificates = new ArrayList<>();
    private final List<KeyFileError> errors = new ArrayList<>();

    /** Creates an empty report about this moment. */
    public KeyFileReport(Instant now) {
        this.now = now;
    }

    /**
     * Runs the code with which a start loads these files, and records its failure. Blocking I/O.
     *
     * @param flags those that name the files, with their dashes
     * @return what was loaded; empty after a failure, or if a file is a pipe or a device, which is not read again
     */
    public <T> Optional<T> load(String flags, List<Path> files, Callable<T> loader) {
        if (files.stream().anyMatch(KeyFileReport::isStream)) return Optional.empty();
        try {
            return Optional.of(loader.call());
        } catch (Exception e) {
            var error = Objects.requireNonNullElse(e.getMessage(), e.toString());
            errors.add(KeyFileError.newBuilder()
                    .setFlags(flags)
                    .setError(Ascii.truncate(error, MAX_ERROR_CHARS, "..."))
                    .build());
            return Optional.empty();
        }
    }

    private static boolean isStream(Path file) {
        return Files.exists(file) && !Files.isRegularFile(file) && !Files.isDirectory(file);
    }

    /** Adds each of these certificates. A short-lived one must not hide the expiry of its issuer. */
    public void addCertificates(String flag, List<X509Certificate> all) {
        for (var certificate : all) {
            certificates.add(CertificateValidity.newBuilder()
                    .setFlag(flag)
                    .setSubject(certificate.getSubjectX500Principal().toString())
                    .setNotBeforeMillis(certificate.getNotBefore().getTime())
                    .setNotAfterMillis(certificate.getNotAfter().getTime())
                    .build());
        }
    }

    /**
     * Adds the CAs of a bundle whose expiry matters: the issuers of the member's own certificates, the last one to
     * expire, and the next one, on which others may depend. A bundle may also hold CAs that are out of use.
     *
     * @param own the certificates that the member presents, with their chains
     */
    public void addAuthorities(String flag, List<X509Certificate> bundle, List<X509Certificate> own) {
        var relevant = new LinkedHashSet<X509Certificate>();
        for (var certificate : own) {
            bundle.stream()
                    .filter(ca -> hasIssued(ca, certificate))
                    .max(BY_EXPIRY)
                    .ifPresent(relevant::add);
        }
        bundle.stream().max(BY_EXPIRY).ifPresent(relevant::add);
        bundle.stream()
                .filter(ca -> ca.getNotAfter().toInstant().isAfter(now) && !isShortLived(ca))
                .sorted(BY_EXPIRY)
                .filter(ca -> successors(ca, bundle).findAny().isEmpty())
                .findFirst()
                .ifPresent(relevant::add);
        addCertificates(flag, List.copyOf(relevant));
    }

    /**
     * Adds the lists that say when the next one is due, as if they were valid until then. A list is left out if its
     * issuer has one that lasts longer.
     */
    public void addRevocationLists(String flag, List<X509CRL> lists) {
        var latest = new LinkedHashMap<X500Principal, X509CRL>();
        var longer = BinaryOperator.maxBy(Comparator.comparing(X509CRL::getNextUpdate));
        for (var list : lists) {
            if (list.getNextUpdate() != null) latest.merge(list.getIssuerX500Principal(), list, longer);
        }
        latest.forEach((issuer, list) -> certificates.add(CertificateValidity.newBuilder()
                .setFlag(flag)
                .setSubject(issuer.toString())
                .setNotBeforeMillis(list.getThisUpdate().getTime())
                .setNotAfterMillis(list.getNextUpdate().getTime())
                .build()));
    }

    /** Checks the signature, because the successor of a CA often has the same name. */
    private static boolean hasIssued(X509Certificate ca, X509Certificate certificate) {
        if (!certificate.getIssuerX500Principal().equals(ca.getSubjectX500Principal())) return false;
        try {
            certificate.verify(ca.getPublicKey());
            return true;
        } catch (GeneralSecurityException otherKey) {
            return false;
        }
    }

    private static boolean isShortLived(X509Certificate ca) {
        return ca.getNotAfter().getTime() - ca.getNotBefore().getTime() <= SHORT_LIFETIME.toMillis();
    }

    private static Stream<X509Certificate> successors(X509Certificate ca, List<X509Certificate> bundle) {
        return bundle.stream()
                .filter(other -> other.getSubjectX500Principal().equals(ca.getSubjectX500Principal()))
                .filter(other -> BY_EXPIRY.compare(other, ca) > 0);
    }

    /** Returns the certificates and revocation lists that were added, in that order. */
    public List<CertificateValidity> certificates() {
        return List.copyOf(certificates);
    }

    /** Returns the failures of {@link #load}, in the order of the calls. */
    public List<KeyFileError> errors() {
        return List.copyOf(errors);
    }
}
