package io.actd.pekko.embedded;

import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Session;
import io.actd.pekko.ActdStore;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.Done;
import org.apache.pekko.actor.Address;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the quorum until all nodes that shut down together have stopped their entities. Otherwise the first two of
 * three nodes would take the journal away from the third.
 *
 * <p>A node has a key while it stops its entities. A session holds that key, so a node that crashes delays the others
 * by at most {@code actd.session-timeout}. Without a quorum nobody waits.
 */
final class ShutdownBarrier {
    private static final Executor LATER = CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS, Runnable::run);

    private final ActdStore shared;
    private final String prefix;
    private volatile @Nullable CompletionStage<Session> entered;

    ShutdownBarrier(ActdStore shared) {
        this.shared = shared;
        this.prefix = shared.prefix() + "stopping/";
    }

    /** Writes this node's key in the background, because a downed node must stop its entities at once. */
    void enter(Address self) {
        var store = shared.store().async();
        entered = store.session(shared.sessionTimeout()).thenCompose(session -> store.put(
                        Op.put(prefix + self.hostPort(), "").withSession(session))
                .thenApply(put -> session));
    }

    /** Deletes this node's key, and optionally waits until there is no other. The stage never fails. */
    CompletionStage<Done> leave(boolean awaitOthers) {
        var done = CompletableFuture.completedStage(Done.getInstance());
        var session = entered;
        if (session == null) return done;
        return session.thenCompose(Session::revoke)
                .thenCompose(revoked -> awaitOthers ? awaitEmpty() : done)
                .exceptionally(unavailable -> Done.getInstance());
    }

    private CompletionStage<Done> awaitEmpty() {
        return shared.store()
                .async()
                .get(Op.get(Keys.prefix(prefix)).countOnly())
                .thenComposeAsync(
                        found -> found.count() == 0
                                ? CompletableFuture.completedStage(Done.getInstance())
                                : awaitEmpty(),
                        LATER);
    }
}
