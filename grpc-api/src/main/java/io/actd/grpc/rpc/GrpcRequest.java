package io.actd.grpc.rpc;

import io.actd.grpc.call.ChunkReader;
import io.actd.requests.Caller;
import io.actd.requests.RpcException;
import io.actd.requests.RpcMethod;
import javax.net.ssl.SSLSession;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * A gRPC call as its transport has admitted it.
 *
 * @param name such as {@code /etcdserverpb.KV/Put}
 * @param method null unless {@code RpcMethods} has that name
 * @param tls null without TLS
 * @param completeBody the frames of a unary call if all have arrived; otherwise null, and {@code chunks} has them
 */
public record GrpcRequest(
        String name,
        @Nullable RpcMethod<?> method,
        GrpcHeaders headers,
        Caller.Origin origin,
        @Nullable SSLSession tls,
        @Nullable ByteString completeBody,
        ChunkReader chunks) {
    /**
     * Returns the caller.
     *
     * @throws RpcException if a header field is invalid
     */
    Caller caller() {
        return headers.caller(origin, tls);
    }
}
