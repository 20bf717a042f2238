package io.actd.cli.rpc;

import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.handler.ssl.NotSslRecordException;
import java.io.Serial;
import java.net.ConnectException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A call that did not succeed, with the server's code and text. */
public final class RpcException extends RuntimeException {
    public static final int OK = 0;
    public static final int CANCELLED = 1;
    public static final int UNKNOWN = 2;
    public static final int DEADLINE_EXCEEDED = 4;
    public static final int UNAVAILABLE = 14;

    @Serial
    private static final long serialVersionUID = 1L;

    private final int code;

    public RpcException(int code, String text) {
        this(code, text, null);
    }

    private RpcException(int code, String text, @Nullable Throwable cause) {
        super(text, cause, false, false);
        this.code = code;
    }

    static RpcException timeout() {
        return new RpcException(DEADLINE_EXCEEDED, "context deadline exceeded");
    }

    /** A broken connection or a reset stream is {@link #UNAVAILABLE}, so that watches resume after it. */
    static RpcException of(Status status) {
        var cause = status.getCause();
        if (cause != null) return new RpcException(UNAVAILABLE, advice(cause), cause);
        var text = Objects.requireNonNullElse(status.getDescription(), "");
        return new RpcException(
                text.startsWith("RST_STREAM") ? UNAVAILABLE : status.getCode().value(), text);
    }

    private static String advice(Throwable cause) {
        var text = Objects.requireNonNullElse(cause.getMessage(), cause.toString());
        if (cause instanceof ConnectException)
            return "nobody listens there; is the server running, and is --endpoints right?";
        if (cause instanceof NotSslRecordException) return "the server does not speak TLS: use http://";
        if (text.contains("PKIX")) return "its certificate is not trusted: name the authority with --cacert";
        if (text.contains("certificate_required") || text.contains("bad_certificate")) {
            return "the server wants a certificate: use --cert and --key";
        }
        return text;
    }

    public int code() {
        return code;
    }

    public String text() {
        return String.valueOf(getMessage());
    }
}
