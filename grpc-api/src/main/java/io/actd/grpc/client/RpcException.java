package io.actd.grpc.client;

import io.actd.protocol.EtcdError;
import io.actd.protocol.ExtensionApi;
import io.actd.protocol.TlsErrors;
import io.grpc.Status;
import io.grpc.Status.Code;
import java.net.ConnectException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A failed call, with its gRPC status code and description. */
@ExtensionApi
public final class RpcException extends RuntimeException {
    static final TlsErrors TLS_ERRORS = new TlsErrors("--cacert", "--cert and --key");

    private final Code code;

    /** Creates an exception, without a stack trace, for a failure detected by the client. */
    public RpcException(Code code, String text) {
        this(code, text, null);
    }

    RpcException(Code code, String text, @Nullable Throwable cause) {
        super(text, cause, false, false);
        this.code = code;
    }

    /** Returns the error for a deadline that has passed, with the text that Go's clients print. */
    public static RpcException timeout() {
        return new RpcException(Code.DEADLINE_EXCEEDED, "context deadline exceeded");
    }

    /**
     * Converts the status of a call. A broken connection or a reset stream is {@link Code#UNAVAILABLE}, so that watches
     * resume after it.
     */
    public static RpcException of(Status status) {
        var cause = status.getCause();
        if (cause != null) return new RpcException(Code.UNAVAILABLE, advice(cause), cause);
        var text = Objects.requireNonNullElse(status.getDescription(), "");
        return new RpcException(text.startsWith("RST_STREAM") ? Code.UNAVAILABLE : status.getCode(), text);
    }

    private static String advice(Throwable cause) {
        var text = Objects.requireNonNullElse(cause.getMessage(), cause.toString());
        if (cause instanceof ConnectException) {
            return "connection refused; is the server running, and is --endpoints right?";
        }
        return TLS_ERRORS.explain(cause).orElse(text);
    }

    /** Returns whether the server has not answered, so that a retry may succeed later or at another endpoint. */
    public boolean isUnanswered() {
        return code == Code.UNAVAILABLE || code == Code.DEADLINE_EXCEEDED;
    }

    public Code code() {
        return code;
    }

    /** Returns the status description; never null. */
    public String text() {
        return String.valueOf(getMessage());
    }

    /**
     * Returns whether the server has responded with this error. etcd's protocol identifies an error only by its text.
     */
    public boolean is(EtcdError error) {
        return text().equals(error.text());
    }
}
