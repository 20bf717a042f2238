package io.actd.client;

import io.actd.client.Settings.Login;
import io.actd.protocol.TokenFile;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Caches the authentication token, so that all calls share one login or one read of the token file. Without credentials
 * the token is empty.
 */
final class AuthToken {
    private static final CompletableFuture<String> NONE = CompletableFuture.completedFuture("");
    private static final Duration FILE_INTERVAL = Duration.ofSeconds(1);

    private final @Nullable Login login;
    private final @Nullable TokenFile file;
    private final Function<Login, CompletableFuture<String>> authenticate;
    private @Nullable CompletableFuture<String> current;

    AuthToken(
            @Nullable Login login, @Nullable TokenFile file, Function<Login, CompletableFuture<String>> authenticate) {
        this.login = login;
        this.file = file;
        this.authenticate = authenticate;
    }

    /**
     * Reads the token file of the settings, if they have one.
     *
     * @throws IllegalArgumentException if it is unreadable or has no token; the message names it
     */
    static @Nullable TokenFile open(@Nullable Path file) {
        try {
            return file == null ? null : new TokenFile(file);
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot read the token file: " + e, e);
        }
    }

    boolean isEnabled() {
        return login != null || file != null;
    }

    synchronized CompletableFuture<String> current() {
        if (file != null) return CompletableFuture.completedFuture(file.read(FILE_INTERVAL));
        if (login == null) return NONE;
        if (current == null || current.isCompletedExceptionally()) current = authenticate.apply(login);
        return current;
    }

    /** Returns whether another token is to be had at once, from a login or because the file has changed. */
    boolean canReplace(String token) {
        return file == null ? login != null : !file.read().equals(token);
    }

    /** Reports that the server rejected {@code token}. If it is still cached, the next call gets a new one. */
    synchronized void invalidate(String token) {
        if (file != null) file.read();
        if (current != null && current.isDone() && !current.isCompletedExceptionally()) {
            if (current.join().equals(token)) current = null;
        }
    }
}
