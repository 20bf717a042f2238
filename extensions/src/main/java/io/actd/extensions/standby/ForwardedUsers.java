package io.actd.extensions.standby;

import com.google.common.base.CharMatcher;
import com.google.common.base.Ticker;
import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.actd.extensions.standby.source.Sender;
import io.actd.protocol.EtcdError;
import io.actd.requests.CallContext;
import io.actd.requests.Caller.Credentials.Presented;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Decides as whom the call of a client goes to the source, so that the source judges it. Thread-safe. */
final class ForwardedUsers {
    private static final CharMatcher TOKEN_CHARACTERS = CharMatcher.inRange('!', '~');

    /** The source responds to it with {@code invalid auth token}, upon which clients log in again. */
    private static final String MISSING_TOKEN = "missing";

    private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(10);
    private static final int MAX_REFRESHED_TOKENS = 10_000;

    private final LocalMember member;

    /** The hashes of the tokens that were refreshed within the last interval. */
    private final Cache<Integer, Boolean> refreshed;

    ForwardedUsers(LocalMember member) {
        this.member = member;
        var ticker = new Ticker() {
            @Override
            public long read() {
                return member.nanoTime();
            }
        };
        this.refreshed = CacheBuilder.newBuilder()
                .ticker(ticker)
                .expireAfterWrite(REFRESH_INTERVAL)
                .maximumSize(MAX_REFRESHED_TOKENS)
                .build();
    }

    /**
     * Returns the sender for a call. The stage fails with a {@link RequestException} if the caller cannot be forwarded.
     *
     * @param mayWait whether the call may wait for changed users
     */
    CompletionStage<Sender> senderOf(CallContext call, SourceMember to, boolean mayWait) {
        var identity = call.identity();
        // The source may trust another issuer, or give its users other roles.
        EtcdError.STANDBY_READ_ONLY.throwIf(
                identity != null && identity.isExternal(),
                "it cannot forward the call of a user of an outside issuer: stay on the source until the takeover");
        var token = sourceToken(call);
        if (token != null) return Stages.of(to.login().sender(token));
        if (!member.auth().enabled() || call.permissions().identity().user().isEmpty()) {
            return Stages.of(to.login().stranger());
        }
        if (hasToken(call)) return Stages.of(to.login().sender(MISSING_TOKEN));
        // The standby cannot present the caller's certificate. Only the root role covers all that it may do itself.
        return (mayWait ? member.sourceUsers.awaitCurrent() : Stages.of(true)).thenCompose(areCurrent -> {
            StandbyException.throwIf(!areCurrent, "it is copying the changed users and roles of the source");
            EtcdError.STANDBY_READ_ONLY.throwIf(
                    !call.permissions().isRoot(),
                    "it cannot forward the call of a user that has only a certificate and lacks the root role:"
                            + " log in with a password, or stay on the source until the takeover");
            return to.standby();
        });
    }

    /**
     * Uses the source's token of a client now and then. A simple token expires there when it is idle, and a client that
     * has only read for a while may not expect that.
     */
    void refreshToken(CallContext call) {
        var token = sourceToken(call);
        if (token == null || refreshed.getIfPresent(token.hashCode()) != null || call.userName() == null) return;
        refreshed.put(token.hashCode(), true);
        member.source.preferredMember().useToken(token);
    }

    /** Returns whether the client has logged in, and so can do that again. */
    static boolean hasToken(CallContext call) {
        return call.clientCredentials() instanceof Presented presented && presented.token != null;
    }

    private static @Nullable String sourceToken(CallContext call) {
        var token = call.clientCredentials() instanceof Presented presented ? presented.attachment : null;
        return token != null && !token.isEmpty() && TOKEN_CHARACTERS.matchesAllOf(token) ? token : null;
    }
}
