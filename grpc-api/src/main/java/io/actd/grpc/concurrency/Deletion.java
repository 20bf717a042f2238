package io.actd.grpc.concurrency;

import com.google.protobuf.ByteString;
import io.actd.protocol.Refusal;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.actors.watch.WatchHub;
import io.actd.actors.watch.WatchOutlet;
import io.actd.actors.watch.WatchStream;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;

/** A watch that waits until one of a few keys is deleted. */
final class Deletion implements WatchOutlet {
    private final CompletableFuture<ActorRef<WatchStream.Command>> stream = new CompletableFuture<>();
    private final CompletableFuture<Done> over = new CompletableFuture<>();
    private final BooleanSupplier allThere;

    /**
     * Watches from now on, and looks once whether the keys are still there. A watch from an earlier revision would read all changes
     * since then: with thousands of callers that begin to wait while others write, this took minutes.
     */
    Deletion(ActorRef<WatchHub.Command> hub, List<ByteString> keys, BooleanSupplier allThere) {
        this.allThere = allThere;
        for (var key : keys) {
            var create = WatchCreateRequest.newBuilder().setKey(key).addFilters(WatchCreateRequest.FilterType.NOPUT);
            var request = WatchRequest.newBuilder().setCreateRequest(create).build();
            tell(new WatchStream.Request(request, () -> {}));
        }
        hub.tell(new WatchHub.Open(this, stream));
    }

    private void tell(WatchStream.Command command) {
        stream.thenAccept(opened -> opened.tell(command));
    }

    /** Completed when a key was deleted, or may have been: the caller then looks which keys are there. */
    CompletableFuture<Done> over() {
        return over;
    }

    void close() {
        tell(WatchStream.Closed.INSTANCE);
    }

    @Override
    public void send(List<WatchResponse> responses) {
        tell(WatchStream.Delivered.INSTANCE);
        for (var response : responses) {
            boolean deleted = response.getEventsCount() > 0 || (response.getCreated() && !allThere.getAsBoolean());
            if (!deleted && !response.getCanceled()) continue;
            close();
            if (Lines.isRejected(response)) over.completeExceptionally(Lines.failure(response.getCancelReason()));
            else over.complete(Done.getInstance());
        }
    }

    @Override
    public void fail(Refusal refusal) {
        over.completeExceptionally(Lines.failure("lost watcher waiting for delete"));
    }
}
