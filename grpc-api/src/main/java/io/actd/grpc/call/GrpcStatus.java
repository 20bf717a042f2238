package io.actd.grpc.call;

import io.actd.protocol.EtcdError;
import java.util.List;

/**
 * How a call ended, as the client sees it.
 *
 * @param code 0 to 16
 * @param message not yet percent-encoded
 */
public record GrpcStatus(int code, String message) {
    public static final int CANCELLED = 1;
    public static final int UNKNOWN = 2;
    public static final int INVALID_ARGUMENT = 3;
    public static final int DEADLINE_EXCEEDED = 4;
    public static final int NOT_FOUND = 5;
    public static final int RESOURCE_EXHAUSTED = 8;
    public static final int UNIMPLEMENTED = 12;
    public static final int INTERNAL = 13;
    public static final int UNAUTHENTICATED = 16;

    /** As gRPC's own libraries write them, by code. */
    public static final List<String> NAMES = List.of(
            "OK",
            "Canceled",
            "Unknown",
            "InvalidArgument",
            "DeadlineExceeded",
            "NotFound",
            "AlreadyExists",
            "PermissionDenied",
            "ResourceExhausted",
            "FailedPrecondition",
            "Aborted",
            "OutOfRange",
            "Unimplemented",
            "Internal",
            "Unavailable",
            "DataLoss",
            "Unauthenticated");

    public static final GrpcStatus OK = new GrpcStatus(0, "");
    public static final GrpcStatus CLIENT_LEFT = new GrpcStatus(GrpcStatus.CANCELLED, "context canceled");

    public String name() {
        return NAMES.get(code);
    }

    public static GrpcStatus of(EtcdError refusal) {
        return new GrpcStatus(refusal.code(), refusal.text());
    }

    /** The status in the words of Go's gRPC, for a message whose length does not fit a signed int. */
    public static GrpcStatus tooLarge(long bytes) {
        return new GrpcStatus(
                RESOURCE_EXHAUSTED,
                "grpc: trying to send message larger than max (" + bytes + " vs. " + Integer.MAX_VALUE + ")");
    }

    public static GrpcStatus unimplemented(String message) {
        return new GrpcStatus(UNIMPLEMENTED, message);
    }

    public static GrpcStatus internal(String message) {
        return new GrpcStatus(INTERNAL, message);
    }

    /** An unexpected failure of this server, not of the request. The text names only the kind of failure. */
    public static GrpcStatus unexpected(Throwable failure) {
        return internal("actd: internal error: " + failure.getClass().getSimpleName());
    }
}
