package io.actd.requests;

import com.google.common.base.CharMatcher;
import com.google.common.base.Utf8;
import io.actd.actors.dispatch.EventLoop;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.ExtensionApi;
import io.actd.protocol.PutMetadata;
import io.actd.requests.memory.ClientMemory;
import io.actd.statemachine.operation.AuthInfo;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.jspecify.annotations.Nullable;

/**
 * The client of a call, and the metadata that it sent with the request (spec MD-1).
 *
 * @param requireLeader {@code hasleader: true} (spec MD-2)
 * @param apiVersion {@code client-api-version}, one char for each byte; null if absent (spec MD-3)
 * @param traceParent the client's parent span in W3C Trace Context format; null if absent
 * @param requestId {@code actd-request-id}, not yet validated; null if absent
 * @param deadlineNanos the deadline in {@code Clock.clientNanoTime}; 0 if there is none
 * @param putMetadata asks for a TTL or a sequential key
 */
@ExtensionApi
public record Caller(
        Origin origin,
        Credentials credentials,
        ClientType type,
        boolean requireLeader,
        @Nullable String apiVersion,
        @Nullable String traceParent,
        @Nullable String requestId,
        long deadlineNanos,
        PutMetadata putMetadata) {
    /** The member itself, which has all permissions (spec A-27). */
    public static final Caller MEMBER = of(new Origin(null, null, null), new Credentials.Trusted(AuthInfo.MEMBER));

    /**
     * Where a call comes from. Each part is null if the transport does not provide it.
     *
     * @param memory the connection's share of the member's memory
     * @param eventLoop the thread of the connection
     */
    public record Origin(
            @Nullable InetSocketAddress address,
            @Nullable ClientMemory memory,
            @Nullable Lifetime lifetime,
            @Nullable EventLoop eventLoop) {
        /** Creates the origin of a call that has no event loop. */
        public Origin(@Nullable InetSocketAddress address, @Nullable ClientMemory memory, @Nullable Lifetime lifetime) {
            this(address, memory, lifetime, null);
        }

        /** Returns how long the request has waited in the transport's queues. */
        public long queuedNanos() {
            return lifetime == null ? 0 : lifetime.queuedNanos;
        }
    }

    /**
     * The end of a call on its transport.
     *
     * @param cancelled completes if the client may have gone before there is a response, as after a half-close in
     *     HTTP/1
     * @param closed completes when the response has been sent or the client has certainly gone
     * @param released completes then too, or earlier if the transport takes over the memory of a stalled response
     * @param onRefused does the transport's part in moving such a client to another member, just before its call fails
     * @param admitted the memory with which the transport has admitted the request, until a call takes it
     * @param queuedNanos how long the request has waited in the transport's queues
     */
    public record Lifetime(
            CompletableFuture<Done> cancelled,
            CompletableFuture<Done> closed,
            CompletableFuture<Done> released,
            Consumer<ClientType> onRefused,
            AtomicReference<MemoryBudgets.@Nullable Reservation> admitted,
            long queuedNanos) {
        /** Creates the lifetime of a request that is not admitted yet. */
        public Lifetime(
                CompletableFuture<Done> cancelled,
                CompletableFuture<Done> closed,
                CompletableFuture<Done> released,
                Consumer<ClientType> onRefused) {
            this(cancelled, closed, released, onRefused, new AtomicReference<>(), 0);
        }

        /** Returns the same lifetime for a request that has waited this long. */
        public Lifetime afterQueuing(long nanos) {
            return nanos == queuedNanos ? this : new Lifetime(cancelled, closed, released, onRefused, admitted, nanos);
        }

        /** Releases the memory of the request, unless a call has taken it. */
        public void releaseAdmitted() {
            var unused = admitted.getAndSet(null);
            if (unused != null) unused.close();
        }
    }

    /** The certificate with which a client has connected. Its CA has chosen the texts. */
    public interface Certificate {
        /** Returns the distinguished name as in RFC 2253; empty if there is none. */
        String subject();

        /** Returns the URIs among the subject alternative names. */
        List<String> uris();

        /** Returns the serial number in hexadecimal. */
        String serial();
    }

    /** What identifies the user. */
    public sealed interface Credentials {
        /** What a client has sent with one call. */
        final class Presented implements Credentials {
            /** Is in no token that a member issues. */
            private static final char SEPARATOR = '~';

            public final @Nullable String token;

            /** What {@link #attach} has added to the token; null for nothing. This member does not verify it. */
            public final @Nullable String attachment;

            /** Supplies the certificate of the connection, also if it names no user; null if there is none. */
            public final Supplier<@Nullable Certificate> certificate;

            final Supplier<@Nullable String> commonName;

            /**
             * Null until the token is verified as a JWT. All steps of the call then use this result, whatever the cache
             * holds.
             */
            volatile TokenProvider.@Nullable Verification verification;

            /** Like {@link #verification}, for a token of an outside issuer. */
            volatile ExternalTokens.@Nullable Verdict externalVerdict;

            /** Creates the credentials of a client without a certificate; the token is null if absent. */
            public Presented(@Nullable String token) {
                this(token, () -> null, () -> null);
            }

            /**
             * Creates credentials that are not verified yet.
             *
             * @param token null if absent (spec A-18)
             * @param commonName supplies the name in the client's certificate, or null if none counts (spec A-20)
             */
            public Presented(
                    @Nullable String token,
                    Supplier<@Nullable String> commonName,
                    Supplier<@Nullable Certificate> certificate) {
                int end = token == null ? -1 : token.indexOf(SEPARATOR);
                this.token = token == null || end < 0 ? token : token.substring(0, end);
                this.attachment = token == null || end < 0 ? null : token.substring(end + 1);
                this.commonName = commonName;
                this.certificate = certificate;
            }

            /** Returns a token that identifies the same user, and with which its client also sends this text. */
            public static String attach(String token, String attachment) {
                return token + SEPARATOR + attachment;
            }
        }

        /** A user whom this process has authenticated, with the permissions that the user has now. */
        record Trusted(AuthInfo user) implements Credentials {}
    }

    /** Returns a caller without metadata. */
    public static Caller of(Origin origin, Credentials credentials) {
        return new Caller(origin, credentials, ClientType.OTHER, false, null, null, null, 0, PutMetadata.NONE);
    }

    /**
     * Returns a key that is equal for calls on the same connection. The address is not enough, because a Unix socket
     * has none.
     */
    public Object connection() {
        return origin.memory != null ? origin.memory.connection() : Objects.requireNonNullElse(origin.address, "");
    }

    /** Returns the share of the budget that this call is charged to: its connection's, or else the member's. */
    public MemoryBudgets.Share memory(MemoryBudgets.Budget budget, ClientMemory member) {
        return Objects.requireNonNullElse(origin.memory, member).of(budget);
    }

    /** Returns the share for the incomplete messages of a stream; see {@link ClientMemory#forStream}. */
    public MemoryBudgets.Share messageMemory(ClientMemory member) {
        return Objects.requireNonNullElse(origin.memory, member).forStream(MemoryBudgets.Budget.REQUESTS);
    }

    /**
     * Returns the reservation with which the transport has admitted the request. If there is none, or it is taken, this
     * returns an empty one in the given view. The caller must close it.
     */
    public MemoryBudgets.Reservation requestMemory(ClientMemory otherwise) {
        var admitted = origin.lifetime == null ? null : origin.lifetime.admitted.getAndSet(null);
        return admitted != null
                ? admitted
                : otherwise.of(MemoryBudgets.Budget.REQUESTS).reserve();
    }

    /** Returns whether {@code client-api-version} is absent or valid UTF-8 (spec errors.md §1). */
    public boolean apiVersionIsUtf8() {
        return apiVersion == null
                || CharMatcher.ascii().matchesAllOf(apiVersion)
                || (apiVersion.chars().allMatch(c -> c <= 0xff)
                        && Utf8.isWellFormed(apiVersion.getBytes(StandardCharsets.ISO_8859_1)));
    }
}
