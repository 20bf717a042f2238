package io.actd.grpc.call;

import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.PutMetadata;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import javax.net.ssl.SSLSession;
import org.apache.pekko.http.javadsl.model.AttributeKey;
import org.apache.pekko.http.javadsl.model.RemoteAddress;
import org.jspecify.annotations.Nullable;

/**
 * The client of a call, and the metadata that it sent with the request (spec MD-1).
 *
 * @param address the remote address of the connection
 * @param token the auth token (spec A-18); null if absent
 * @param tls the session, whose certificate may name the user (spec A-20); null without TLS, and for gateway requests
 * @param requireLeader {@code hasleader: true} (spec MD-2)
 * @param apiVersion {@code client-api-version}, one char for each byte; null if absent (spec MD-3)
 * @param traceParent the client's parent span in W3C Trace Context format; null if absent
 * @param requestId {@code actd-request-id}, not yet validated; null if absent
 * @param deadlineNanos the deadline as a {@link System#nanoTime} value; 0 if there is none
 * @param connectionMemory the connection's share of the member's memory; null if the server does not provide one
 * @param putMetadata asks for a TTL or a sequential key
 */
public record Caller(
        RemoteAddress address,
        @Nullable String token,
        @Nullable SSLSession tls,
        boolean requireLeader,
        @Nullable String apiVersion,
        @Nullable String traceParent,
        @Nullable String requestId,
        long deadlineNanos,
        @Nullable MemoryBudgets connectionMemory,
        PutMetadata putMetadata) {
    /** The request attribute with {@link #connectionMemory}. */
    public static final AttributeKey<MemoryBudgets> CONNECTION_MEMORY =
            AttributeKey.create("connection-memory", MemoryBudgets.class);

    /**
     * Returns a key that is equal for calls on the same connection. The address is not enough, because clients of a
     * Unix socket have none.
     */
    public Object connection() {
        return connectionMemory == null ? address : connectionMemory;
    }

    /** Returns the share of the budget that this call is charged to: its connection's, or else the member's. */
    public MemoryBudgets.Share memory(MemoryBudgets.Budget budget, MemoryBudgets member) {
        return (connectionMemory == null ? member : connectionMemory).of(budget);
    }

    /** False if the bytes of {@code client-api-version} were not UTF-8 (spec errors.md §1). */
    public boolean apiVersionIsUtf8() {
        if (apiVersion == null || apiVersion.chars().allMatch(c -> c < 0x80)) return true;
        if (apiVersion.chars().anyMatch(c -> c > 0xff)) return false;
        try {
            var bytes = ByteBuffer.wrap(apiVersion.getBytes(StandardCharsets.ISO_8859_1));
            StandardCharsets.UTF_8.newDecoder().decode(bytes);
            return true;
        } catch (CharacterCodingException e) {
            return false;
        }
    }

    /** Returns the time until the deadline, zero if it has passed. Only for callers with a deadline. */
    public Duration remainingTime() {
        return Duration.ofNanos(Math.max(0, deadlineNanos - System.nanoTime()));
    }

    /** Returns whether the client has stopped waiting. */
    public boolean isPastDeadline() {
        return deadlineNanos != 0 && System.nanoTime() - deadlineNanos > 0;
    }
}
