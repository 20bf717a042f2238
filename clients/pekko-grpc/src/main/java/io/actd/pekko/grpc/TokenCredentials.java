package io.actd.pekko.grpc;

import io.grpc.CallCredentials;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Adds the token to one attempt of a call, and remembers which token that was. */
final class TokenCredentials extends CallCredentials {
    private static final Metadata.Key<String> HEADER = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

    private final TokenSource source;
    private volatile @Nullable String sent;

    TokenCredentials(TokenSource source) {
        this.source = source;
    }

    @Override
    public void applyRequestMetadata(RequestInfo request, Executor executor, MetadataApplier applier) {
        CompletableFuture.supplyAsync(source::current, executor)
                .thenCompose(Function.identity())
                .thenApply(this::headers)
                .whenComplete((headers, failure) -> {
                    if (failure == null) applier.apply(headers);
                    else applier.fail(Status.fromThrowable(failure));
                });
    }

    private Metadata headers(String token) {
        sent = token;
        var headers = new Metadata();
        if (!token.isEmpty()) headers.put(HEADER, token);
        return headers;
    }

    /** Reports that the member has rejected the token. Returns whether another attempt may have a better one. */
    boolean invalidate() {
        var token = sent;
        return token != null && source.invalidate(token);
    }
}
