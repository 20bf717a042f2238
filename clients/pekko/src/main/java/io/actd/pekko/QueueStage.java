package io.actd.pekko;

import io.actd.client.Session;
import io.actd.client.Store;
import io.actd.client.recipes.DistributedQueue;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.Outlet;
import org.apache.pekko.stream.SourceShape;
import org.apache.pekko.stream.SubscriptionWithCancelException.NonFailureCancellation;
import org.apache.pekko.stream.stage.AbstractOutHandler;
import org.apache.pekko.stream.stage.AsyncCallback;
import org.apache.pekko.stream.stage.GraphStage;
import org.apache.pekko.stream.stage.GraphStageLogic;

/**
 * The stage behind {@link QueueSource}. It ends by revoking its session, which also releases the items that were
 * dropped on their way, and one that was being claimed.
 */
final class QueueStage extends GraphStage<SourceShape<QueueItem>> {
    private final Outlet<QueueItem> out = Outlet.create("QueueSource.out");
    private final SourceShape<QueueItem> shape = SourceShape.of(out);
    private final Store store;
    private final String path;
    private final Duration ttl;

    QueueStage(Store store, String path, Duration ttl) {
        this.store = store;
        this.path = path;
        this.ttl = ttl;
    }

    @Override
    public SourceShape<QueueItem> shape() {
        return shape;
    }

    @Override
    public GraphStageLogic createLogic(Attributes attributes) {
        return new Logic();
    }

    private final class Logic extends GraphStageLogic {
        private final AsyncCallback<Runnable> inStage = createAsyncCallback(Runnable::run);
        /** The emitted items that are neither completed nor released. */
        private final Set<QueueItem> unsettled = ConcurrentHashMap.newKeySet();

        private CompletableFuture<Session> session = new CompletableFuture<>();
        private CompletableFuture<DistributedQueue.Item> take = new CompletableFuture<>();
        private Duration gracePeriod = Duration.ZERO;

        Logic() {
            super(shape);
            setHandler(out, new AbstractOutHandler() {
                @Override
                public void onPull() {
                    whenDone(session, Logic.this::takeNext);
                }

                @Override
                public void onDownstreamFinish(Throwable cause) {
                    if (cause instanceof NonFailureCancellation) gracePeriod = ttl;
                    cancelStage(cause);
                }
            });
        }

        @Override
        public void preStart() {
            session = store.async().session(ttl).toCompletableFuture();
        }

        private void takeNext(Session opened) {
            take = new DistributedQueue(store, opened, path).takeAsync();
            whenDone(take, taken -> {
                var item = new QueueItem(taken);
                unsettled.add(item);
                item.settled().thenRun(() -> unsettled.remove(item));
                push(out, item);
            });
        }

        private <T> void whenDone(CompletableFuture<T> future, Consumer<T> action) {
            future.whenComplete((value, failure) -> inStage.invoke(() -> {
                if (failure == null) action.accept(value);
                else failStage(failure);
            }));
        }

        @Override
        public void postStop() {
            take.cancel(true);
            var settling = unsettled.stream().map(item -> item.settled().toCompletableFuture());
            CompletableFuture.allOf(settling.toArray(CompletableFuture<?>[]::new))
                    .completeOnTimeout(null, gracePeriod.toMillis(), TimeUnit.MILLISECONDS)
                    .thenAcceptBoth(session, (settled, opened) -> opened.revoke());
        }
    }
}
