package io.actd.grpc.config;

import io.actd.requests.CallListener;
import io.actd.requests.RequestProcessor;
import io.actd.requests.service.RpcMethods;
import java.util.List;
import java.util.function.Function;

/**
 * What the extensions add to the requests and the transports of a member.
 *
 * @param methods the methods of the core and of the extensions
 */
public record ApiExtensions(
        RpcMethods methods,
        List<CallListener> callListeners,
        List<Function<RequestProcessor, HttpHandler>> httpHandlers) {
    /** For a member that has only what etcd has. */
    public static final ApiExtensions NONE = new ApiExtensions(RpcMethods.with(List.of()), List.of(), List.of());

    public ApiExtensions {
        callListeners = List.copyOf(callListeners);
        httpHandlers = List.copyOf(httpHandlers);
    }
}
