package io.actd.extensions.standby;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Holds revisions back until the standby has the users that were valid at them. Otherwise a user whom the source has
 * deleted could read what was written afterwards. Confined to the actor of an {@link Attempt}.
 *
 * <p>The source does not say at which revision its users have changed. But users that it reports after a revision has
 * arrived are at least as new as that revision. One such report releases all revisions that have arrived before it.
 */
final class UserBarrier {
    private final Attempt attempt;
    private List<Runnable> held = new ArrayList<>();
    private boolean isWaiting;

    UserBarrier(Attempt attempt) {
        this.attempt = attempt;
    }

    /** Makes a proposal after all earlier ones, once the users are confirmed. If they cannot be, the attempt fails. */
    CompletableFuture<?> pass(Supplier<CompletableFuture<?>> proposal) {
        var released = new CompletableFuture<Void>();
        held.add(() -> released.complete(null));
        if (!isWaiting) {
            isWaiting = true;
            // The first round begins with the actor's next message, and so covers the rest of this response.
            attempt.failIfFailed(attempt.await(Stages.done()).thenCompose(next -> attempt.repeat(this::releaseHeld)));
        }
        return released.thenCompose(confirmed -> proposal.get());
    }

    boolean isWaiting() {
        return isWaiting;
    }

    private CompletionStage<Boolean> releaseHeld() {
        var arrived = held;
        held = new ArrayList<>();
        var users = attempt.member.sourceUsers;
        return attempt.repeat(() -> attempt.await(users.awaitCurrent()).thenApply(areCurrent -> !areCurrent))
                .thenApply(confirmed -> {
                    arrived.forEach(Runnable::run);
                    isWaiting = !held.isEmpty();
                    return isWaiting;
                });
    }
}
