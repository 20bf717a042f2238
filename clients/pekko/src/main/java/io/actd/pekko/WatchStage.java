package io.actd.pekko;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import io.actd.client.Change;
import io.actd.client.Result;
import io.actd.client.StoreException;
import io.actd.client.Watch;
import io.actd.client.WatchListener;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.Done;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.Outlet;
import org.apache.pekko.stream.SourceShape;
import org.apache.pekko.stream.stage.AbstractGraphStageWithMaterializedValue;
import org.apache.pekko.stream.stage.AbstractOutHandler;
import org.apache.pekko.stream.stage.AsyncCallback;
import org.apache.pekko.stream.stage.GraphStageLogic;

/**
 * The stage behind {@link WatchSource}. It takes the next batch of events from the client only when it has emitted the
 * previous one ({@link WatchListener#ready}), so the client's bounded queue is the only buffer.
 */
final class WatchStage extends AbstractGraphStageWithMaterializedValue<SourceShape<WatchEvent>, CompletionStage<Done>> {
    private final Outlet<WatchEvent> out = Outlet.create("WatchSource.out");
    private final SourceShape<WatchEvent> shape = SourceShape.of(out);
    private final boolean acceptsResync;
    private final Function<WatchListener, CompletionStage<Watch>> open;

    WatchStage(boolean acceptsResync, Function<WatchListener, CompletionStage<Watch>> open) {
        this.acceptsResync = acceptsResync;
        this.open = open;
    }

    @Override
    public SourceShape<WatchEvent> shape() {
        return shape;
    }

    @Override
    public Pair<GraphStageLogic, CompletionStage<Done>> createLogicAndMaterializedValuePair(Attributes attributes) {
        var logic = new Logic();
        return Pair.create(logic, logic.watch.thenApply(created -> Done.getInstance()));
    }

    /** The client's threads call the listener's methods, which reach the stage through asynchronous callbacks. */
    private final class Logic extends GraphStageLogic implements WatchListener {
        private final CompletableFuture<Watch> watch = new CompletableFuture<>();
        private final AsyncCallback<Runnable> inStage = createAsyncCallback(Runnable::run);
        /** Completes when the last batch has been emitted. */
        private volatile CompletableFuture<Done> emitted = CompletableFuture.completedFuture(Done.getInstance());

        Logic() {
            super(shape);
            setHandler(out, new AbstractOutHandler() {
                @Override
                public void onPull() {} // the next batch satisfies the demand
            });
        }

        @Override
        public void preStart() {
            open.apply(this).whenComplete((created, failure) -> {
                if (failure == null) {
                    watch.complete(created);
                } else {
                    var cause = failure instanceof CompletionException ? failure.getCause() : failure;
                    watch.completeExceptionally(cause);
                    inStage.invoke(() -> failStage(cause));
                }
            });
        }

        @Override
        public void postStop() {
            watch.thenAccept(Watch::close);
        }

        @Override
        public void onChange(Change change) {
            onChange(List.of(change));
        }

        @Override
        public void onChange(List<Change> changes) {
            var events = new ArrayList<WatchEvent>();
            changes.stream()
                    .collect(groupingBy(Change::revision, LinkedHashMap::new, toList()))
                    .forEach((revision, ofRevision) -> events.add(new WatchEvent.Changed(ofRevision, revision)));
            emitBatch(events);
        }

        @Override
        public void onResync(Result.GetResult snapshot) {
            emitBatch(List.of(new WatchEvent.Snapshot(snapshot.keyValues(), snapshot.revision())));
        }

        private void emitBatch(List<WatchEvent> events) {
            var done = new CompletableFuture<Done>();
            emitted = done;
            inStage.invoke(() -> emitMultiple(out, events.iterator(), () -> done.complete(Done.getInstance())));
        }

        @Override
        public CompletionStage<Done> ready() {
            return emitted;
        }

        @Override
        public boolean acceptsResync() {
            return acceptsResync;
        }

        @Override
        public void onError(StoreException cause) {
            inStage.invoke(() -> failStage(cause));
        }

        @Override
        public void onClientClosed() {
            onError(new StoreException("the client is closed", "CANCELLED"));
        }
    }
}
