package io.actd.grpc.call;

import io.actd.persistence.backend.BackendClosed;
import io.actd.persistence.mvcc.ReadOvertaken;
import io.actd.protocol.Refusal;
import io.actd.protocol.RequestException;
import java.io.Serial;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Ends a call with a status. Has no stack trace, because it is meant for the client, not the operator. */
public final class RpcFailure extends RuntimeException {
    @Serial
    private static final long serialVersionUID = 1L;

    private static final Logger log = LoggerFactory.getLogger(RpcFailure.class);

    private final transient GrpcStatus status;

    public RpcFailure(GrpcStatus status) {
        super(status.message(), null, false, false);
        this.status = status;
    }

    public RpcFailure(Refusal refusal) {
        this(GrpcStatus.of(refusal));
    }

    /** Throws the error, if there is one. */
    public static void check(@Nullable Refusal refusal) {
        if (refusal != null) throw new RpcFailure(refusal);
    }

    /** The status that a client gets for a failure. If the failure is unexpected, the log gets its cause. */
    public static RpcFailure of(Throwable failure) {
        return switch (failure) {
            case RpcFailure known -> known;
            case CompletionException wrapped when wrapped.getCause() != null -> of(wrapped.getCause());
            case RequestException rejected -> new RpcFailure(rejected.refusal());
            case ReadOvertaken overtaken -> new RpcFailure(Refusal.COMPACTED);
            case BackendClosed closed -> new RpcFailure(Refusal.STOPPED);
            default -> {
                log.error("a call could not be answered", failure);
                yield new RpcFailure(GrpcStatus.unexpected(failure));
            }
        };
    }

    public GrpcStatus status() {
        return status;
    }
}
