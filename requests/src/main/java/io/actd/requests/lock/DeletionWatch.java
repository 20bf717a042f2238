package io.actd.requests.lock;

import com.google.protobuf.ByteString;
import io.actd.actors.member.MemberApi;
import io.actd.actors.watch.OutgoingResponse;
import io.actd.actors.watch.WatchHub;
import io.actd.actors.watch.WatchResponseSink;
import io.actd.actors.watch.WatchStream;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;

/** A watch that waits until one of a few keys is deleted. */
final class DeletionWatch implements WatchResponseSink {
    private final CompletableFuture<ActorRef<WatchStream.Command>> stream = new CompletableFuture<>();
    /** Completes when a key was or may have been deleted. The caller must then check which keys exist. */
    final CompletableFuture<Done> deletion = new CompletableFuture<>();

    private final MemberApi member;
    private final BooleanSupplier allExist;
    private final BooleanSupplier permitted;

    /**
     * Watches from the current revision, and checks once that the keys still exist. A watch from an earlier revision
     * would read all changes since then, which takes minutes if thousands of callers start waiting while others write.
     *
     * @param permitted whether the caller may go on waiting; asked when a watch is created, and when users or roles
     *     have changed
     */
    DeletionWatch(MemberApi member, List<ByteString> keys, BooleanSupplier allExist, BooleanSupplier permitted) {
        this.member = member;
        this.allExist = allExist;
        this.permitted = permitted;
        for (var key : keys) {
            var create = WatchCreateRequest.newBuilder().setKey(key).addFilters(WatchCreateRequest.FilterType.NOPUT);
            var request = WatchRequest.newBuilder().setCreateRequest(create).build();
            tell(new WatchStream.Request(request, () -> {}));
        }
        member.watchHub().tell(new WatchHub.Open(this, stream));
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
                deletion.completeExceptionally(WaitQueues.failure(response));
            } else {
                deletion.complete(Done.getInstance());
            }
        }
    }

    @Override
    public @Nullable EtcdError authorize(RangeRequest range) {
        return permitted.getAsBoolean() ? null : EtcdError.PERMISSION_DENIED;
    }

    @Override
    public Object authVersion() {
        return member.state().auth();
    }

    @Override
    public boolean isStillPermitted(KeyRange range) {
        return permitted.getAsBoolean();
    }

    @Override
    public void fail(EtcdError error) {
        deletion.completeExceptionally(WaitQueues.failure("lost watcher waiting for delete"));
    }
}
