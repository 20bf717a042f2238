package io.actd.pekko.grpc;

import io.actd.protocol.TokenFile;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Takes the token from a file, which another program renews. */
record FileToken(TokenFile file) implements TokenSource {
    private static final Duration MAX_AGE = Duration.ofSeconds(1);

    @Override
    public CompletableFuture<String> current() {
        return CompletableFuture.completedFuture(file.read(MAX_AGE));
    }

    @Override
    public boolean invalidate(String token) {
        return !file.read().equals(token);
    }
}
