package io.actd.pekko.grpc;

import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthenticateRequest;
import io.actd.protocol.api.AuthenticateResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Gets the token with a password. All calls share one login until a member rejects its token. */
final class Login implements TokenSource {
    /** A login belongs to no single call, so it has a deadline of its own. */
    private static final int DEADLINE_SECONDS = 30;

    private final Channel channel;
    private final AuthenticateRequest request;

    // Guarded by this.
    private @Nullable CompletableFuture<String> latest;

    Login(Channel channel, String user, String password) {
        this.channel = channel;
        this.request = AuthenticateRequest.newBuilder()
                .setName(user)
                .setPassword(password)
                .build();
    }

    @Override
    public synchronized CompletableFuture<String> current() {
        if (latest == null || latest.isCompletedExceptionally()) latest = authenticate();
        return latest;
    }

    @Override
    public synchronized boolean invalidate(String token) {
        if (latest != null && token.equals(latest.exceptionally(failure -> null).getNow(null))) latest = null;
        return true;
    }

    private CompletableFuture<String> authenticate() {
        var token = new CompletableFuture<String>();
        var options = CallOptions.DEFAULT.withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
        var call = channel.newCall(AuthGrpc.getAuthenticateMethod(), options);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(AuthenticateResponse response) {
                        token.complete(response.getToken());
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        if (token.isDone()) return;
                        if (EtcdError.AUTH_NOT_ENABLED.text().equals(status.getDescription())) token.complete("");
                        else token.completeExceptionally(failure(status).asRuntimeException());
                    }
                },
                new Metadata());
        call.request(1);
        call.sendMessage(request);
        call.halfClose();
        return token;
    }

    /** gRPC would turn the member's code for a wrong password into INTERNAL (gRFC A54). */
    private Status failure(Status login) {
        var text = login.getDescription();
        boolean isDenied = EtcdError.AUTH_FAILED.text().equals(text)
                || EtcdError.NO_PASSWORD_USER.text().equals(text);
        return (isDenied ? Status.UNAUTHENTICATED : Status.UNAVAILABLE)
                .withDescription("cannot log in as " + request.getName() + ": " + text)
                .withCause(login.getCause());
    }
}
