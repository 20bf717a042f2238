package io.actd.grpc.config;

import io.actd.requests.CallListener;
import io.actd.requests.ExternalTokens;
import io.actd.requests.RequestProcessor;
import io.actd.requests.service.RpcMethods;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What the extensions add to the requests and the transports of a member.
 *
 * @param methods the methods of the core and of the extensions
 * @param externalTokens null if the member accepts only its own tokens
 */
public record ApiExtensions(
        RpcMethods methods,
        List<CallListener> callListeners,
        List<Function<RequestProcessor, HttpHandler>> httpHandlers,
        @Nullable ExternalTokens externalTokens) {
    /** For a member that has only what etcd has. */
    public static final ApiExtensions NONE = new ApiExtensions(RpcMethods.with(List.of()), List.of(), List.of());

    public ApiExtensions {
        callListeners = List.copyOf(callListeners);
        httpHandlers = List.copyOf(httpHandlers);
    }

    /** Creates the extensions of a member that accepts only its own tokens. */
    public ApiExtensions(
            RpcMethods methods,
            List<CallListener> callListeners,
            List<Function<RequestProcessor, HttpHandler>> httpHandlers) {
        this(methods, callListeners, httpHandlers, null);
    }
}
