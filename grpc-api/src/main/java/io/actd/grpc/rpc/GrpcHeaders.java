package io.actd.grpc.rpc;

import io.actd.grpc.call.Metadata;
import io.actd.requests.Caller;
import io.actd.requests.GrpcStatus;
import io.actd.requests.RpcException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * The header fields that gRPC and etcd know. The transport adds each field once, when it arrives. It then admits the
 * request by them, and the {@link GrpcHandler} serves it. Not thread-safe.
 */
public final class GrpcHeaders {
    static final String IDENTITY = "identity";
    static final String GZIP = "gzip";

    private final Metadata metadata = new Metadata();
    private String encoding = IDENTITY;
    private @Nullable String malformedTimeout;

    /**
     * Adds a field. An invalid value fails only the call.
     *
     * @param name in lower case; unknown names are ignored
     */
    public void add(String name, String value) {
        switch (name) {
            case "grpc-encoding" -> encoding = value;
            case "grpc-timeout" -> {
                if (!metadata.addTimeout(value) && malformedTimeout == null) malformedTimeout = value;
            }
            default -> metadata.add(name, value);
        }
    }

    /** Returns the token and the timeout, among others. */
    public Metadata metadata() {
        return metadata;
    }

    /** Returns {@code grpc-encoding}, or {@code identity} if it is absent. */
    String encoding() {
        return encoding;
    }

    /**
     * Returns the caller that has sent these fields.
     *
     * @throws RpcException if the timeout is malformed, or the encoding is not supported (spec LM-2)
     */
    Caller caller(Caller.Origin origin, @Nullable SSLSession tls) {
        if (malformedTimeout != null) {
            throw new RpcException(GrpcStatus.internal("malformed grpc-timeout: " + malformedTimeout));
        }
        if (!encoding.equals(IDENTITY) && !encoding.equals(GZIP)) {
            throw new RpcException(GrpcStatus.unimplemented(
                    "grpc: Decompressor is not installed for grpc-encoding \"" + encoding + "\""));
        }
        return metadata.caller(origin, tls);
    }
}
