package io.actd.extensions.doctor;

import io.actd.extensions.api.Flags;
import io.actd.extensions.api.KeyFileReport;
import io.actd.extensions.api.SavedText;
import io.actd.extensions.api.Url;
import io.actd.extensions.standby.StandbyExtension;
import io.actd.protocol.Pem;
import io.actd.protocol.extension.StandbyState.Phase;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;

/** Checks the files with which a standby connects to its source, which it reads again for each connection. */
record StandbyKeyFiles(Flags flags, StandbyExtension.StatusSource standby) {
    /** Adds nothing unless the cluster is a standby that still needs its source. Blocking I/O. */
    void check(KeyFileReport report) {
        if (!flags.isDeclared("standby-of") || flags.isDefault("standby-of")) return;
        var phase = standby.status().map(status -> status.getState().getPhase()).orElse(Phase.NONE);
        if (phase == Phase.NONE || phase == Phase.FINISHED) return;
        if (flags.urls("standby-of").stream().anyMatch(Url::secure)) checkTls(report);
        path("standby-password-file")
                .ifPresent(file ->
                        report.load("--standby-password-file", List.of(file), () -> SavedText.readPassword(file)));
    }

    private void checkTls(KeyFileReport report) {
        var chain = path("standby-cert").flatMap(file -> chain(file, report)).orElse(List.of());
        report.addCertificates("--standby-cert", chain);
        path("standby-cacert")
                .flatMap(file -> report.load("--standby-cacert", List.of(file), () -> Pem.certificates(file)))
                .ifPresent(bundle -> report.addAuthorities("--standby-cacert", bundle, chain));
    }

    private Optional<List<X509Certificate>> chain(Path certificate, KeyFileReport report) {
        var key = Path.of(flags.text("standby-key"));
        return report.load(
                        "--standby-cert or --standby-key",
                        List.of(certificate, key),
                        () -> Pem.certifiedKey(certificate, key))
                .map(Pem.CertifiedKey::chain);
    }

    private Optional<Path> path(String flag) {
        return flags.optional(flag).map(Path::of);
    }
}
