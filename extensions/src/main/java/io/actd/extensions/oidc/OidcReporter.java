package io.actd.extensions.oidc;

import com.google.common.base.Ascii;
import com.google.common.base.CharMatcher;
import com.google.common.util.concurrent.RateLimiter;
import io.actd.extensions.oidc.InvalidTokenException.Reason;
import io.actd.grpc.metrics.MetricRegistry;
import io.actd.persistence.environment.Clock;
import io.prometheus.metrics.core.datapoints.CounterDataPoint;
import io.prometheus.metrics.core.datapoints.GaugeDataPoint;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Counts rejected tokens and failed fetches, and logs each kind at most once a minute. Thread-safe. */
final class OidcReporter {
    private static final Logger log = LoggerFactory.getLogger(OidcReporter.class);
    private static final int MAX_DETAIL_CHARS = 500;
    private static final double WARNINGS_PER_SECOND = 1.0 / 60;

    private record Problem(CounterDataPoint count, RateLimiter warnings) {
        Problem(CounterDataPoint count) {
            this(count, RateLimiter.create(WARNINGS_PER_SECOND));
        }

        /** Counts an occurrence, and returns whether to log it. */
        boolean occur() {
            count.inc();
            return warnings.tryAcquire();
        }
    }

    private final Clock clock;
    private final Map<Reason, Problem> rejections = new EnumMap<>(Reason.class);
    private final Problem failedFetch;
    private final GaugeDataPoint lastFetch;
    private final RateLimiter discoveryWarnings = RateLimiter.create(WARNINGS_PER_SECOND);

    OidcReporter(MetricRegistry registry, Clock clock) {
        this.clock = clock;
        var rejected = registry.counters(
                "actd_oidc_rejected_tokens_total", "OIDC tokens that were rejected, by the failed check.", "reason");
        for (var reason : Reason.values()) rejections.put(reason, new Problem(rejected.with(reason.label())));
        failedFetch = new Problem(
                registry.counter("actd_oidc_key_fetch_failures_total", "Failed fetches of the OIDC issuer's keys."));
        lastFetch = registry.gauge(
                "actd_oidc_keys_fetched_timestamp_seconds",
                "When the OIDC issuer's keys were last fetched; 0 if never.");
    }

    void onRejected(InvalidTokenException invalid) {
        if (!Objects.requireNonNull(rejections.get(invalid.reason)).occur()) return;
        log.atWarn()
                .addKeyValue("reason", invalid.reason.label())
                .addKeyValue("error", printable(String.valueOf(invalid.getMessage())))
                .log("rejected an OIDC token");
    }

    void onFetched() {
        lastFetch.set(clock.epochMillis() / 1000.0);
    }

    void onFetchFailed(String error) {
        if (!failedFetch.occur()) return;
        log.atWarn().addKeyValue("error", printable(error)).log("cannot fetch the keys of the OIDC issuer");
    }

    void onDiscoveryFailed(String error) {
        if (!discoveryWarnings.tryAcquire()) return;
        log.atWarn().addKeyValue("error", printable(error)).log("cannot find the login of the OIDC issuer");
    }

    /** The text quotes what a stranger or the issuer has sent. */
    private static String printable(String text) {
        return CharMatcher.inRange(' ', '~').negate().replaceFrom(Ascii.truncate(text, MAX_DETAIL_CHARS, "..."), '?');
    }
}
