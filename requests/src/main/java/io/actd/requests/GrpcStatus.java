package io.actd.requests;

import com.google.common.base.CaseFormat;
import io.actd.protocol.EtcdError;
import io.actd.protocol.ExtensionApi;
import io.actd.protocol.Pushback;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The final status of a call, as the client sees it.
 *
 * @param code the gRPC status code, 0 to 16
 * @param message not yet percent-encoded
 * @param retryAfterMillis how long the client should wait before it repeats a request that was not executed; 0 for no
 *     hint
 * @param reason the actual error if the client needs another text as the message; otherwise empty
 * @param error the error whose text is the whole message; null if there is none
 */
@ExtensionApi
public record GrpcStatus(
        int code,
        String message,
        long retryAfterMillis,
        String reason,
        @Nullable EtcdError error) {
    // The status codes that the API layer produces itself, as gRPC numbers them.
    public static final int CANCELLED = 1;
    public static final int UNKNOWN = 2;
    public static final int INVALID_ARGUMENT = 3;
    public static final int NOT_FOUND = 5;
    public static final int RESOURCE_EXHAUSTED = 8;
    public static final int FAILED_PRECONDITION = 9;
    public static final int UNIMPLEMENTED = 12;
    public static final int INTERNAL = 13;
    public static final int UNAVAILABLE = 14;
    public static final int UNAUTHENTICATED = 16;

    /** The names of the status codes as grpc-go spells them, indexed by code. */
    public static final List<String> NAMES = Stream.of(Status.Code.values())
            .map(each -> switch (each) {
                case OK -> "OK";
                case CANCELLED -> "Canceled";
                default -> CaseFormat.UPPER_UNDERSCORE.to(CaseFormat.UPPER_CAMEL, each.name());
            })
            .toList();

    public static final GrpcStatus OK = new GrpcStatus(0, "");
    /** The client cancelled the call or disconnected. */
    public static final GrpcStatus CONTEXT_CANCELED = new GrpcStatus(GrpcStatus.CANCELLED, "context canceled");

    /** Creates a status without a retry hint. */
    public GrpcStatus(int code, String message) {
        this(code, message, 0, "", null);
    }

    /** Returns a copy with this retry hint, rounded up to milliseconds. */
    public GrpcStatus retryAfter(Duration delay) {
        return new GrpcStatus(code, message, Math.ceilDiv(delay.toNanos(), 1_000_000), reason, error);
    }

    /** Returns the trailers that gRPC sends besides the code and the message. */
    public Map<String, String> trailers() {
        if (retryAfterMillis > 0) return Map.of(Pushback.TRAILER, Long.toString(retryAfterMillis));
        return reason.isEmpty() ? Map.of() : Map.of("actd-reason", reason);
    }

    /** Returns the name of the code, e.g. {@code InvalidArgument}. */
    public String name() {
        return NAMES.get(code);
    }

    public static GrpcStatus of(EtcdError error) {
        return new GrpcStatus(error.code(), error.text(), 0, "", error);
    }

    public static GrpcStatus unimplemented(String message) {
        return new GrpcStatus(UNIMPLEMENTED, message);
    }

    public static GrpcStatus internal(String message) {
        return new GrpcStatus(INTERNAL, message);
    }

    /** Returns the status that grpc-go gives a request above its limit. */
    public static GrpcStatus messageTooLarge(long bytes, long maxBytes) {
        return new GrpcStatus(
                RESOURCE_EXHAUSTED, "grpc: received message larger than max (" + bytes + " vs. " + maxBytes + ")");
    }

    /** Returns INTERNAL for an unexpected server failure. The message reveals only the type of the exception. */
    public static GrpcStatus unexpected(Throwable failure) {
        return internal("actd: internal error: " + failure.getClass().getSimpleName());
    }

    /** Returns whether the call has failed because of overload, a rate limit or a quota. */
    public boolean isRejection() {
        return code == RESOURCE_EXHAUSTED || error == EtcdError.TOO_MANY_REQUESTS;
    }
}
