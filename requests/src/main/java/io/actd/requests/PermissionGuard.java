package io.actd.requests;

import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.statemachine.auth.AuthState;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Fails a stream of responses as soon as its caller has lost the permission for it. Confined to that stream. */
final class PermissionGuard {
    private final Call call;
    private final Function<Throwable, RpcException> clientError;
    private @Nullable AuthState checked;

    PermissionGuard(Call call, Function<Throwable, RpcException> clientError) {
        this.call = call;
        this.clientError = clientError;
    }

    /**
     * Returns the response if it may be sent.
     *
     * @throws RpcException if it may not
     */
    ResponseBody pass(ResponseBody response) {
        var auth = call.member().state().auth();
        if (auth == checked) return response;
        if (!call.isStillPermitted(call.operation())) {
            throw clientError.apply(new RequestException(EtcdError.PERMISSION_DENIED));
        }
        checked = auth;
        return response;
    }
}
