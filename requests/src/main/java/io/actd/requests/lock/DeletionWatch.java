package io.actd.requests.lock;

import com.google.protobuf.ByteString;
import io.actd.actors.watch.OutgoingResponse;
import io.actd.actors.watch.WatchHub;
import io.actd.actors.watch.WatchResponseSink;
import io.actd.actors.watch.WatchStream;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;

/** A watch that waits until one of a few keys is deleted. */
final class DeletionWatch implements WatchResponseSink {
    private final CompletableFuture<ActorRef<WatchStream.Command>> stream = new CompletableFuture<>();
    /** Completes when a key was or may have been deleted. The caller must then check which keys exist. */
    final CompletableFuture<Done> deletion = new CompletableFuture<>();

    private final BooleanSupplier allExist;

    /**
     * Watches from the current revision, and checks once that the keys still exist. A watch from an earlier revision
     * would read all changes since then, which takes minutes if thousands of callers start waiting while others write.
     */
    DeletionWatch(ActorRef<WatchHub.Command> hub, List<ByteString> keys, BooleanSupplier allExist) {
        this.allExist = allExist;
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

    void close() {
        tell(new WatchStream.Closed());
    }

    @Override
    public void send(List<OutgoingResponse> responses) {
        tell(new WatchStream.Delivered());
        for (var outgoing : responses) {
            var response = outgoing.head();
            boolean hasEvents = outgoing.sizeBytes() > response.getSerializedSize();
            boolean deleted = hasEvents || (response.getCreated() && !allExist.getAsBoolean());
            if (!deleted && !response.getCanceled()) continue;
            close();
            if (WaitQueues.isRejected(response)) {
                deletion.completeExceptionally(WaitQueues.failure(response.getCancelReason()));
            } else {
                deletion.complete(Done.getInstance());
            }
        }
    }

    @Override
    public void fail(EtcdError error) {
        deletion.completeExceptionally(WaitQueues.failure("lost watcher waiting for delete"));
    }
}
