package io.actd.grpc.rpc;

import io.actd.grpc.call.Metadata;
import io.actd.requests.Caller;
import io.actd.requests.GrpcStatus;
import io.actd.requests.RpcException;
import org.apache.pekko.http.scaladsl.model.HttpHeader;
import org.apache.pekko.http.scaladsl.model.HttpRequest;

/**
 * The metadata of a gRPC request, read in one pass.
 *
 * @param encoding {@code grpc-encoding}: {@code identity}, also if absent, or {@code gzip}
 */
record GrpcHeaders(Caller caller, String encoding) {
    static final String IDENTITY = "identity";
    static final String GZIP = "gzip";

    /**
     * Reads the metadata of a gRPC request.
     *
     * @throws RpcException if the timeout is malformed, or the encoding is not supported (spec LM-2)
     */
    static GrpcHeaders of(HttpRequest request) {
        var headers = request.headers();
        var metadata = new Metadata();
        String encoding = IDENTITY;
        for (int i = 0, n = headers.length(); i < n; i++) {
            HttpHeader header = headers.apply(i);
            switch (header.lowercaseName()) {
                case "grpc-encoding" -> encoding = header.value();
                case "grpc-timeout" -> {
                    if (!metadata.addTimeout(header.value())) {
                        throw new RpcException(GrpcStatus.internal("malformed grpc-timeout: " + header.value()));
                    }
                }
                default -> metadata.add(header.lowercaseName(), header.value());
            }
        }
        if (!encoding.equals(IDENTITY) && !encoding.equals(GZIP)) {
            throw new RpcException(GrpcStatus.unimplemented(
                    "grpc: Decompressor is not installed for grpc-encoding \"" + encoding + "\""));
        }
        return new GrpcHeaders(metadata.caller(request), encoding);
    }
}
