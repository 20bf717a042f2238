package io.actd.extensions.doctor;

import com.google.common.collect.HashMultiset;
import io.actd.grpc.metrics.MetricRegistry;
import io.actd.protocol.peer.PeerProto.CertificateValidity;
import java.util.List;
import java.util.function.ToLongFunction;

/**
 * Exports the validity of the certificates and revocation lists that a member depends on. The labels name no subject,
 * because metrics need no login. They also stay the same when a certificate is renewed. Thread-safe.
 */
final class CertificateGauges {
    private static final List<String> LABELS = List.of("flag", "index");

    private volatile List<CertificateValidity> certificates = List.of();

    CertificateGauges(MetricRegistry metrics) {
        register(
                metrics,
                "actd_certificate_not_before_timestamp_seconds",
                "Unix time from which a certificate is valid, or at which a revocation list was issued.",
                CertificateValidity::getNotBeforeMillis);
        register(
                metrics,
                "actd_certificate_not_after_timestamp_seconds",
                "Unix time at which a certificate expires, or the next revocation list is due.",
                CertificateValidity::getNotAfterMillis);
    }

    private void register(
            MetricRegistry metrics, String name, String help, ToLongFunction<CertificateValidity> unixMillis) {
        metrics.gauges(name, help, LABELS, series -> {
            var flags = HashMultiset.<String>create();
            for (var certificate : certificates) {
                int index = flags.add(certificate.getFlag(), 1);
                series.call(unixMillis.applyAsLong(certificate) / 1e3, certificate.getFlag(), String.valueOf(index));
            }
        });
    }

    void set(List<CertificateValidity> current) {
        certificates = List.copyOf(current);
    }
}
