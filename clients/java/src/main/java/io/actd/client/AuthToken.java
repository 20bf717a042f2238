package io.actd.client;

import io.actd.client.Settings.Login;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Caches the authentication token, so that all calls share one login. Without credentials the token is empty. */
final class AuthToken {
    private static final CompletableFuture<String> NONE = CompletableFuture.completedFuture("");

    private final @Nullable Login login;
    private final Function<Login, CompletableFuture<String>> authenticate;
    private @Nullable CompletableFuture<String> current;

    AuthToken(@Nullable Login login, Function<Login, CompletableFuture<String>> authenticate) {
        this.login = login;
        this.authenticate = authenticate;
    }

    boolean isEnabled() {
        return login != null;
    }

    synchronized CompletableFuture<String> current() {
        if (login == null) return NONE;
        if (current == null || current.isCompletedExceptionally()) current = authenticate.apply(login);
        return current;
    }

    /** Reports that the server rejected {@code token}. If it is still the cached token, the next call logs in again. */
    synchronized void invalidate(String token) {
        if (current != null && current.isDone() && !current.isCompletedExceptionally()) {
            if (current.join().equals(token)) current = null;
        }
    }
}
