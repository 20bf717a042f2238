package io.actd.node.health;

import io.actd.actors.watch.DeferredWatchResponse;
import io.actd.actors.watch.WatchHub;
import io.actd.actors.watch.WatchResponseSink;
import io.actd.actors.watch.WatchStream;
import io.actd.persistence.mvcc.KeyRange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.pekko.actor.typed.ActorRef;

/** A watch that keeps no events: it only remembers whether a range has changed. Thread-safe. */
final class ChangeSignal implements WatchResponseSink {
    private final CompletableFuture<ActorRef<WatchStream.Command>> stream = new CompletableFuture<>();
    private final AtomicBoolean changed = new AtomicBoolean();
    private volatile boolean broken;

    ChangeSignal(ActorRef<WatchHub.Command> hub, KeyRange range) {
        var create = WatchCreateRequest.newBuilder().setKey(range.key()).setRangeEnd(range.end());
        tell(new WatchStream.Request(
                WatchRequest.newBuilder().setCreateRequest(create).build(), () -> {}));
        hub.tell(new WatchHub.Open(this, stream));
    }

    /** Returns whether the range has changed since the last call. The start of the watch counts as a change. */
    boolean poll() {
        return changed.getAndSet(false);
    }

    /** Returns whether the watch has ended, so that further changes are missed. */
    boolean isBroken() {
        return broken;
    }

    void close() {
        tell(WatchStream.Closed.INSTANCE);
    }

    @Override
    public void send(List<WatchResponse> responses) {
        if (responses.stream().anyMatch(WatchResponse::getCanceled)) broken = true;
        changed.set(true);
        tell(WatchStream.Delivered.INSTANCE);
    }

    @Override
    public void sendStored(DeferredWatchResponse response) {
        send(List.of(response.head()));
    }

    @Override
    public void fail(EtcdError error) {
        broken = true;
    }

    private void tell(WatchStream.Command command) {
        stream.thenAccept(opened -> opened.tell(command));
    }
}
