package io.actd.extensions.oidc;

import com.google.common.collect.Comparators;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The issuer's endpoints for a login, which stay in use while the issuer is down. They have a thread of their own, so
 * that the keys never wait for them or fail with them. Thread-safe; no method blocks.
 */
final class LoginDiscovery {
    private final OidcSettings settings;
    private final OidcReporter reporter;
    private final Thread thread =
            Thread.ofPlatform().name("oidc-login").daemon().unstarted(this::keepCurrent);

    private volatile @Nullable LoginEndpoints current;

    LoginDiscovery(OidcSettings settings, OidcReporter reporter) {
        this.settings = settings;
        this.reporter = reporter;
    }

    void start() {
        thread.start();
    }

    void stop() {
        thread.interrupt();
    }

    /** Returns null until a fetch has succeeded. */
    @Nullable
    LoginEndpoints current() {
        return current;
    }

    private void keepCurrent() {
        var interval = settings.refreshInterval();
        try {
            while (true) Thread.sleep(fetch() ? interval : Comparators.min(interval, IssuerKeys.MIN_INTERVAL));
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
        }
    }

    private boolean fetch() throws InterruptedException {
        try {
            current = new IssuerClient(settings).fetchLoginEndpoints();
            return true;
        } catch (IOException | RuntimeException e) {
            reporter.onDiscoveryFailed(e instanceof IOException ? String.valueOf(e.getMessage()) : e.toString());
            return false;
        }
    }
}
