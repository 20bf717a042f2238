package io.actd.extensions.standby;

import com.google.common.collect.Comparators;
import io.actd.extensions.standby.source.Sender;
import io.actd.extensions.standby.source.SourceException;
import io.actd.extensions.standby.source.SourceTransport;
import io.actd.persistence.environment.Clock;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthenticateRequest;
import io.actd.protocol.api.AuthenticateResponse;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The credentials that all calls of one member to the source share. Each login costs the source a hash of bcrypt, so a
 * password that it has rejected is tried again only after a backoff. A new password is tried at once. Thread-safe.
 */
final class SourceLogin {
    private static final Duration MIN_BACKOFF = Duration.ofSeconds(1);
    private static final Duration MAX_BACKOFF = Duration.ofSeconds(30);

    /** A token that keeps the source from taking the standby's certificate for the user. */
    private static final String NOBODY = "nobody";

    private record Rejection(String password, SourceException error, long nanos, Duration backoff) {}

    private final SourceTransport source;
    private final StandbySettings settings;
    private final Supplier<String> name;
    private final Clock clock;
    private final Executor blocking;

    /** Guarded by this. */
    private @Nullable CompletableFuture<String> token;

    /** Only one login runs at a time. */
    private volatile @Nullable Rejection rejection;

    /**
     * Creates an instance that logs in at its first use.
     *
     * @param name see {@link Sender#standby}
     * @param blocking reads the file with the password
     */
    SourceLogin(
            SourceTransport source, StandbySettings settings, Supplier<String> name, Clock clock, Executor blocking) {
        this.name = name;
        this.source = source;
        this.settings = settings;
        this.clock = clock;
        this.blocking = blocking;
    }

    /** Returns the sender of a call with this token, which may be empty. */
    Sender sender(String presented) {
        return new Sender(name.get(), presented, false);
    }

    /**
     * Returns the sender of a call that must have no user. etcd logs a warning for each call of a proxy that has a
     * certificate, but it silently ignores a token while authentication is off.
     */
    Sender stranger() {
        return sender(settings.certificate() == null ? "" : NOBODY);
    }

    /** Returns the sender with which a call is repeated whose token the source has not ignored; empty for any other. */
    Optional<Sender> insteadOf(Sender refused) {
        return refused.token().equals(NOBODY) ? Optional.of(new Sender(name.get(), "", true)) : Optional.empty();
    }

    /** Returns the token, which is empty if none is needed. If there is none yet, it logs in at this member. */
    synchronized CompletionStage<String> token(URI member) {
        if (settings.user().isEmpty()) return Stages.of("");
        if (token == null || token.isCompletedExceptionally()) {
            token = CompletableFuture.supplyAsync(settings::password, blocking)
                    .thenCompose(password -> logIn(member, password));
        }
        return token;
    }

    /** Has the next call log in again, unless another one has already replaced this token. */
    synchronized void invalidate(String expired) {
        if (token != null
                && token.state() == Future.State.SUCCESS
                && token.resultNow().equals(expired)) {
            token = null;
        }
    }

    private CompletionStage<String> logIn(URI member, String password) {
        var last = rejection;
        var same = last != null && last.password().equals(password) ? last : null;
        if (same != null && clock.nanoTime() - same.nanos() < same.backoff().toNanos()) throw same.error();
        var request = AuthenticateRequest.newBuilder().setName(settings.user()).setPassword(password);
        var options = new SourceTransport.Options(member, sender(""), SourceMember.TIMEOUT, bytes -> true);
        var login = source.call(AuthGrpc.getAuthenticateMethod(), request.build(), options)
                .thenApply(AuthenticateResponse::getToken);
        return Stages.recover(login, SourceException.class, error -> {
                    if (error.is(EtcdError.AUTH_NOT_ENABLED)) return Stages.of("");
                    if (error.rejectsUser()) {
                        var backoff =
                                same == null ? MIN_BACKOFF : same.backoff().multipliedBy(2);
                        rejection =
                                new Rejection(password, error, clock.nanoTime(), Comparators.min(backoff, MAX_BACKOFF));
                    }
                    throw error;
                })
                .thenApply(accepted -> {
                    rejection = null;
                    return accepted;
                });
    }
}
