package io.actd.grpc.call;

import io.actd.persistence.environment.MemoryBudgets;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import javax.net.ssl.SSLSession;
import org.apache.pekko.http.javadsl.model.AttributeKey;
import org.apache.pekko.http.javadsl.model.RemoteAddress;
import org.jspecify.annotations.Nullable;

/**
 * The client behind a call, and what it sent along with the request (spec MD-1).
 *
 * @param address where the connection comes from
 * @param token that of a login (spec A-18), null if absent
 * @param tls of the connection, whose certificate may name the user (spec A-20); null without TLS, and if it may not
 * @param requireLeader {@code hasleader: true} (spec MD-2)
 * @param apiVersion {@code client-api-version}, a char for each byte; null if absent (spec MD-3)
 * @param traceParent the span of the client that the call is part of, as W3C Trace Context writes it; null if it told none
 * @param deadlineNanos {@link System#nanoTime} after which the client no longer waits, 0 without a deadline
 * @param connectionMemory the connection's part of the member's memory; null if the server does not provide one
 */
public record Caller(
        RemoteAddress address,
        @Nullable String token,
        @Nullable SSLSession tls,
        boolean requireLeader,
        @Nullable String apiVersion,
        @Nullable String traceParent,
        long deadlineNanos,
        @Nullable MemoryBudgets connectionMemory) {
    /** The request attribute with {@link #connectionMemory}. */
    public static final AttributeKey<MemoryBudgets> CONNECTION_MEMORY =
            AttributeKey.create("connection-memory", MemoryBudgets.class);

    /** Equal for calls of the same connection. The address is not enough: clients of a unix socket have none. */
    public Object connection() {
        return connectionMemory == null ? address : connectionMemory;
    }

    /** The share that the bytes of this call count in. */
    public MemoryBudgets.Share memory(MemoryBudgets.Budget holder, MemoryBudgets member) {
        return (connectionMemory == null ? member : connectionMemory).of(holder);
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

    /** How long the client still waits. Only for callers with a deadline. */
    public Duration patience() {
        return Duration.ofNanos(Math.max(0, deadlineNanos - System.nanoTime()));
    }

    boolean stoppedWaiting() {
        return deadlineNanos != 0 && System.nanoTime() - deadlineNanos > 0;
    }
}
