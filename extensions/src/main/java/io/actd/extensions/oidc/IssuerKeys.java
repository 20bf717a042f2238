package io.actd.extensions.oidc;

import com.google.common.collect.Comparators;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.RSAKey;
import io.actd.persistence.environment.Clock;
import java.io.IOException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The issuer's keys, which one thread keeps current. They stay in use while the issuer is down. The key sources of
 * Nimbus would fetch on the thread of a call, which all other tokens need too. Thread-safe; no method blocks.
 */
final class IssuerKeys {
    /** The least time between two fetches that tokens cause, and the pause after a failed fetch. */
    static final Duration MIN_INTERVAL = Duration.ofSeconds(10);

    /** How long a call waits for a fetch. It is less than the 5 seconds after which etcdctl gives up. */
    private static final Duration MAX_WAIT = Duration.ofSeconds(3);

    /** RFC 7518, §3.3. */
    private static final int MIN_RSA_BITS = 2048;

    private static final Logger log = LoggerFactory.getLogger(IssuerKeys.class);

    private final OidcSettings settings;
    private final Clock clock;
    private final OidcReporter reporter;
    private final Semaphore wakeUp = new Semaphore(0);
    private final Thread thread = Thread.ofPlatform().name("oidc-keys").daemon().unstarted(this::keepCurrent);

    private volatile JWKSet current = new JWKSet();

    /** Whether the last fetch has succeeded. */
    private volatile boolean isReachable;

    // Guarded by this.
    /** Completes after the fetch that a token has caused last, with whether it has succeeded in time. */
    private CompletableFuture<Boolean> requested = CompletableFuture.completedFuture(false);

    private long nextRequestNanos;

    IssuerKeys(OidcSettings settings, Clock clock, OidcReporter reporter) {
        this.settings = settings;
        this.clock = clock;
        this.reporter = reporter;
        this.nextRequestNanos = clock.nanoTime();
    }

    void start() {
        thread.start();
    }

    void stop() {
        thread.interrupt();
    }

    /** Returns the same object as long as the keys are the same. It is empty until a fetch has succeeded. */
    JWKSet current() {
        return current;
    }

    /**
     * Fetches the keys for a token that fits none, unless another token has just caused that. The stage never fails.
     *
     * @return whether the issuer responds, so that a key which is still missing counts as wrong
     */
    synchronized CompletionStage<Boolean> refresh() {
        if (!requested.isDone()) return requested;
        long now = clock.nanoTime();
        if (now - nextRequestNanos < 0) return CompletableFuture.completedFuture(isReachable);
        nextRequestNanos = now + MIN_INTERVAL.toNanos();
        requested =
                new CompletableFuture<Boolean>().completeOnTimeout(false, MAX_WAIT.toMillis(), TimeUnit.MILLISECONDS);
        wakeUp.release();
        return requested;
    }

    /** Returns the request that a fetch answers if it begins now. An earlier fetch may have missed the new key. */
    private synchronized CompletableFuture<Boolean> takeRequest() {
        wakeUp.drainPermits();
        return requested;
    }

    private void keepCurrent() {
        try {
            while (true) {
                var request = takeRequest();
                isReachable = fetch();
                request.complete(isReachable);
                var interval = settings.refreshInterval();
                var pause = isReachable ? interval : Comparators.min(interval, MIN_INTERVAL);
                var unused = wakeUp.tryAcquire(pause.toMillis(), TimeUnit.MILLISECONDS);
            }
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
        }
    }

    private boolean fetch() throws InterruptedException {
        try {
            var keys = new IssuerClient(settings)
                    .fetchKeys().getKeys().stream().filter(IssuerKeys::isStrong).toList();
            boolean hasChanged = !Set.copyOf(keys).equals(Set.copyOf(current.getKeys()));
            if (hasChanged) current = new JWKSet(keys);
            if (hasChanged || !isReachable) {
                log.atInfo()
                        .addKeyValue("issuer", settings.issuer())
                        .addKeyValue("keys", keys.size())
                        .log("fetched the keys of the OIDC issuer");
            }
            reporter.onFetched();
            return true;
        } catch (IOException | RuntimeException e) {
            reporter.onFetchFailed(e instanceof IOException ? String.valueOf(e.getMessage()) : e.toString());
            return false;
        }
    }

    private static boolean isStrong(JWK key) {
        return !(key instanceof RSAKey rsa)
                || rsa.getModulus().decodeToBigInteger().bitLength() >= MIN_RSA_BITS;
    }
}
