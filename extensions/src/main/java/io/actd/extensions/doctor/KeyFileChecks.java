package io.actd.extensions.doctor;

import static io.actd.extensions.doctor.Findings.duration;

import io.actd.protocol.extension.MemberStatus;
import io.actd.protocol.peer.PeerProto.CertificateValidity;
import io.actd.protocol.peer.PeerProto.KeyFileError;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;

/** The checks of one member's certificates and revocation lists, and of its files with keys and secrets. */
record KeyFileChecks(Diagnosis cluster, MemberStatus member, Findings found) {
    private static final Duration CERTIFICATE_NOTICE = Duration.ofDays(30);

    void run() {
        var resources = cluster.of(member).report().getResources();
        resources.getCertificatesList().forEach(this::certificate);
        resources.getKeyFileErrorsList().forEach(this::keyFile);
    }

    /**
     * Reports a certificate that has expired, or soon will. A short-lived certificate is usually renewed with a third
     * of its lifetime left, which must not be reported.
     */
    private void certificate(CertificateValidity certificate) {
        long end = certificate.getNotAfterMillis();
        long left = end - cluster.unixMillis();
        if (left > Math.min(CERTIFICATE_NOTICE.toMillis(), (end - certificate.getNotBeforeMillis()) / 5)) return;
        var flag = certificate.getFlag();
        if (flag.endsWith("-crl-file")) {
            revocationList(certificate, left);
            return;
        }
        var subject = certificate.getSubject();
        var finding = found.add(
                        "certificate-expiry",
                        "A certificate of " + cluster.name(member)
                                + (left > 0 ? " expires in " + duration(left) : " has expired"))
                .setCritical(left <= 0)
                .setEvidence("The certificate from " + flag + " is valid until " + Instant.ofEpochMilli(end) + "."
                        + (cluster.namesClients() && !subject.isEmpty() ? " Its subject is " + subject + "." : ""));
        if (flag.endsWith("auto-tls")) {
            finding.setAdvice("Delete the generated certificates, and restart the member.")
                    .addCommands("rm -r DATA_DIR/fixtures");
            return;
        }
        boolean isAuthority = flag.endsWith("-ca-file") || flag.endsWith("-cacert");
        finding.setAdvice("Renew it, and replace the file and any key. The member loads them without a restart."
                        + (isAuthority ? " If no certificate depends on this CA, remove it from the file." : ""))
                .addCommands(replaceCommand(flag));
    }

    private static String replaceCommand(String flag) {
        return "cp RENEWED_FILE " + flag.replace("--", "").replace('-', '_').toUpperCase(Locale.ROOT);
    }

    /** Only warns, because the member goes on to use an outdated list. */
    private void revocationList(CertificateValidity list, long leftMillis) {
        found.add(
                        "crl-expiry",
                        "A revocation list of " + cluster.name(member)
                                + (leftMillis > 0 ? " expires in " + duration(leftMillis) : " is outdated"))
                .setEvidence("The list from " + list.getFlag() + " has its next update at "
                        + Instant.ofEpochMilli(list.getNotAfterMillis()) + "."
                        + (cluster.namesClients() ? " Its issuer is " + list.getSubject() + "." : ""))
                .setAdvice("The member accepts certificates that were revoked after this list was issued."
                        + " Replace the file with the CA's current list. The member loads it without a restart.")
                .addCommands(replaceCommand(list.getFlag()));
    }

    private void keyFile(KeyFileError file) {
        found.add("key-file", "The next start of " + cluster.name(member) + " cannot load a key file")
                .setEvidence("The file from " + file.getFlags() + " is unusable"
                        + (cluster.namesClients() ? ": " + file.getError() : "") + ".")
                .setAdvice("The member may still work with what it has loaded earlier. Repair or replace the file"
                        + " before the member restarts.");
    }
}
