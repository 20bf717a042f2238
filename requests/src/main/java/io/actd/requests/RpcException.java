package io.actd.requests;

import io.actd.persistence.backend.BackendClosedException;
import io.actd.persistence.backend.CorruptStoreException;
import io.actd.persistence.backend.DamagedRecordException;
import io.actd.persistence.mvcc.read.ReadCompactedException;
import io.actd.protocol.EtcdError;
import io.actd.protocol.ExtensionApi;
import io.actd.protocol.RequestException;
import io.actd.requests.scheduler.OverloadException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Fails a call with a status. Has no stack trace, because it is meant for the client, not the operator. */
@ExtensionApi
public final class RpcException extends RuntimeException {
    private static final Logger log = LoggerFactory.getLogger(RpcException.class);

    private final transient GrpcStatus status;

    /**
     * Creates an exception with the message of the status.
     *
     * @param status sent to the client unchanged
     */
    public RpcException(GrpcStatus status) {
        super(status.message(), null, false, false);
        this.status = status;
    }

    public RpcException(EtcdError error) {
        this(GrpcStatus.of(error));
    }

    /** Returns the error for a request that was not executed, because there is no memory even to queue it. */
    public static RpcException noMemory() {
        return new RpcException(EtcdError.TOO_MANY_REQUESTS).retryAfter(Duration.ofMillis(500));
    }

    /** Returns the error for a malformed request. */
    public static RpcException invalid(String text) {
        return new RpcException(new GrpcStatus(GrpcStatus.INVALID_ARGUMENT, text));
    }

    /** Maps a failure to the status that the client receives. Unexpected failures are logged. */
    public static RpcException of(Throwable failure) {
        return switch (failure) {
            case RpcException known -> known;
            case CompletionException wrapped when wrapped.getCause() != null -> of(wrapped.getCause());
            case RequestException rejected
            when rejected.toFailure().detail().isEmpty() -> new RpcException(rejected.error());
            case RequestException rejected ->
                new RpcException(new GrpcStatus(
                        rejected.error().code(), KeyEscapes.unescape(Objects.requireNonNull(rejected.getMessage()))));
            case OverloadException overload ->
                new RpcException(EtcdError.TOO_MANY_REQUESTS).retryAfter(overload.retryAfter());
            case ReadCompactedException compacted -> new RpcException(EtcdError.COMPACTED);
            case BackendClosedException closed -> new RpcException(EtcdError.STOPPED);
            case DamagedRecordException damaged when damaged.isLost() -> new RpcException(EtcdError.RECORD_LOST);
            // The client can try another member.
            case CorruptStoreException corrupt -> new RpcException(EtcdError.STORE_CORRUPT);
            default -> {
                log.error("failed to serve RPC", failure);
                yield new RpcException(GrpcStatus.unexpected(failure));
            }
        };
    }

    /** Returns the status that the client receives. */
    public GrpcStatus status() {
        return status;
    }

    /** Returns whether this is the error, without a detail. */
    public boolean is(EtcdError error) {
        return status.code() == error.code() && status.error() == error;
    }

    /** Returns the same error with a hint when to retry. */
    public RpcException retryAfter(Duration delay) {
        return new RpcException(status.retryAfter(delay));
    }

    /** Returns the error as etcd's Lock and Election services report it: its text with the code UNKNOWN (spec E0.6). */
    public RpcException asLockError() {
        boolean keepsCode = is(EtcdError.DEADLINE_EXCEEDED)
                || is(EtcdError.STORE_CORRUPT)
                || status.message().startsWith("actd:");
        return keepsCode
                ? this
                : new RpcException(new GrpcStatus(
                        GrpcStatus.UNKNOWN, status.message(), status.retryAfterMillis(), "", status.error()));
    }
}
