package io.actd.registry.client;

import com.google.protobuf.ByteString;
import io.actd.actors.api.ReadTask;
import io.actd.actors.member.MemberApi;
import io.actd.actors.watch.DeferredWatchResponse;
import io.actd.actors.watch.WatchHub;
import io.actd.actors.watch.WatchResponseSink;
import io.actd.actors.watch.WatchStream;
import io.actd.persistence.mvcc.KeyRange;
import io.actd.persistence.mvcc.ReadRevision;
import io.actd.persistence.state.CommandPayload;
import io.actd.persistence.state.kv.Txn;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.TxnResponse;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.KeyValue;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.stream.BoundedSourceQueue;
import org.apache.pekko.stream.javadsl.Source;

/** Sends requests to the member in this process, with the member's own authority. Thread-safe. */
public final class LocalClient {
    private static final long PAGE_BYTES = 256 << 10;

    private final ActorSystem<?> system;
    private final MemberApi member;

    /** Creates a client whose streams run in the member's actor system. */
    public LocalClient(ActorSystem<?> system, MemberApi member) {
        this.system = system;
        this.member = member;
    }

    /** Returns the member's actor system. */
    public ActorSystem<?> system() {
        return system;
    }

    /** Returns the term in which the member leads; 0 if it does not. */
    public long leaderTerm() {
        var status = member.status();
        return status.isLeader() ? status.term() : 0;
    }

    /** Reads a key from the local store, and blocks meanwhile. All fields are 0 or empty if it does not exist. */
    public KeyValue get(ByteString key) {
        return Objects.requireNonNullElse(member.state().store().get(key), KeyValue.getDefaultInstance());
    }

    /** Runs a Txn that only the leader of this term may append. */
    public CompletionStage<TxnResponse> txn(long term, TxnRequest txn) {
        var request = InternalRaftRequest.newBuilder()
                .setHeader(CommandPayload.internalHeader(member.nextRequestId()))
                .setUnixMillis(member.state().proposalMillis())
                .setTxn(txn)
                .build();
        var outcome = new CompletableFuture<Outcome>();
        // A rejected entry would still fill the WAL.
        if (member.state().alarms().check(new Txn(txn).policy().blockedBy()) == EtcdError.NO_SPACE)
            outcome.complete(Outcome.failure(EtcdError.NO_SPACE));
        else member.proposeInTerm(term, CommandPayload.of(request), outcome::complete);
        return outcome.thenApply(result -> switch (result) {
            case Outcome.Success success -> (TxnResponse) success.response();
            case Outcome.Failure failure -> throw new RequestException(failure.error());
        });
    }

    /** Returns a condition that holds once a snapshot has replaced the current store. */
    BooleanSupplier storeReplaced() {
        var store = member.state().store();
        return () -> store != member.state().store();
    }

    CompletionStage<Long> revision(boolean linearizable) {
        var ready = new CompletableFuture<Boolean>();
        if (!linearizable) ready.complete(true);
        else
            member.linearizableRead(new ReadTask() {
                @Override
                public void run() {
                    ready.complete(true);
                }

                @Override
                public void reject(EtcdError error) {
                    ready.completeExceptionally(new RequestException(error));
                }
            });
        return ready.thenApply(any -> member.state().store().revision());
    }

    /** Returns the key-values at a revision, in pages of bounded size. */
    Source<List<KeyValue>, ?> list(KeyRange range, long revision) {
        return Source.unfoldResource(
                () -> {
                    var txn = member.state().store().read(revision);
                    return Map.entry(txn, txn.range(range, ReadRevision.of(revision), false));
                },
                read -> Optional.of(read.getValue().next(PAGE_BYTES)).filter(page -> !page.isEmpty()),
                read -> read.getKey().close());
    }

    /** Returns the responses of a watch, with large revisions in fragments. */
    Source<WatchResponse, ?> watch(KeyRange range, long startRevision) {
        var create = WatchCreateRequest.newBuilder()
                .setKey(range.key())
                .setRangeEnd(range.end())
                .setStartRevision(startRevision)
                .setFragment(true);
        var request = WatchRequest.newBuilder().setCreateRequest(create).build();
        var stream = new CompletableFuture<ActorRef<WatchStream.Command>>();
        stream.thenAccept(opened -> opened.tell(new WatchStream.Request(request, () -> {})));
        return Source.<Supplier<List<WatchResponse>>>queue(2)
                .watchTermination((queue, ended) -> {
                    member.watchHub().tell(new WatchHub.Open(new QueueSink(queue), stream));
                    return ended.whenComplete(
                            (done, failure) -> stream.thenAccept(opened -> opened.tell(WatchStream.Closed.INSTANCE)));
                })
                .mapAsync(1, batch -> CompletableFuture.supplyAsync(batch, member.blockingExecutor()))
                .mapConcat(batch -> {
                    stream.thenAccept(opened -> opened.tell(WatchStream.Delivered.INSTANCE));
                    return batch;
                });
    }

    private record QueueSink(BoundedSourceQueue<Supplier<List<WatchResponse>>> queue) implements WatchResponseSink {
        @Override
        public void send(List<WatchResponse> responses) {
            queue.offer(() -> responses);
        }

        @Override
        public void sendStored(DeferredWatchResponse response) {
            queue.offer(() -> List.of(response.readAll()));
        }

        @Override
        public void fail(EtcdError error) {
            queue.offer(() -> {
                throw new RequestException(error);
            });
        }
    }
}
