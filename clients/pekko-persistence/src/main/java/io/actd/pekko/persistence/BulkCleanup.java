package io.actd.pekko.persistence;

import static java.util.concurrent.CompletableFuture.completedStage;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.stream.javadsl.Source;

/** Cleans up a list of persistence IDs, a few at a time. */
record BulkCleanup(ClassicActorSystemProvider system) {
    private static final int PARALLELISM = 8;

    /**
     * Starts no further ID after a failure, and waits for those in progress, so that a repetition does not overlap with
     * them. It then fails with a {@link CleanupException} for the first ID of the list that has failed.
     */
    CompletionStage<Done> forEach(List<String> ids, Function<String, CompletionStage<Done>> cleanup) {
        var failed = new AtomicBoolean();
        return Source.from(List.copyOf(ids))
                .takeWhile(id -> !failed.get())
                .mapAsync(
                        PARALLELISM,
                        id -> completedStage(id).thenCompose(cleanup).handle((done, failure) -> {
                            if (failure == null) return Optional.<CleanupException>empty();
                            failed.set(true);
                            var cause = failure instanceof CompletionException ? failure.getCause() : failure;
                            return Optional.of(new CleanupException(id, Objects.requireNonNullElse(cause, failure)));
                        }))
                .runFold(Optional.<CleanupException>empty(), (first, next) -> first.or(() -> next), system)
                .thenApply(first -> {
                    if (first.isPresent()) throw first.get();
                    return Done.getInstance();
                });
    }
}
