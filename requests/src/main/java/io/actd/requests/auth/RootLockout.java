package io.actd.requests.auth;

import io.actd.requests.Call;
import io.actd.requests.GrpcStatus;
import io.actd.requests.RpcException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Keeps root from ending up with only the empty password, which never logs in, while authentication is enabled. */
final class RootLockout {
    private static final GrpcStatus REFUSAL = new GrpcStatus(
            GrpcStatus.FAILED_PRECONDITION,
            "actd: root would be locked out, because the empty password never logs in; give root a password");

    private RootLockout() {}

    /**
     * Checks that root could log in with this password hash, or else with a certificate. The stage fails with
     * {@code FAILED_PRECONDITION} if it could not.
     */
    static CompletionStage<Void> check(String hash, Call call) {
        if (call.processor().settings().auth().clientCertAuth()) return CompletableFuture.completedFuture(null);
        var empty = hash.isEmpty()
                ? CompletableFuture.completedFuture(true)
                : call.processor().passwords().matches("", hash, call);
        return empty.thenAccept(isEmpty -> {
            if (isEmpty) throw new RpcException(REFUSAL);
        });
    }
}
