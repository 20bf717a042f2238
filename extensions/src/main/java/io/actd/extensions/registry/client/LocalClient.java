package io.actd.extensions.registry.client;

import com.google.protobuf.ByteString;
import io.actd.extensions.api.MemberSetup;
import io.actd.extensions.api.OpenedMember;
import io.actd.extensions.api.TenantPrefixes;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.RangeStreamResponse;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.TxnResponse;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.KeyValue;
import io.actd.requests.Caller;
import io.actd.requests.RequestProcessor;
import io.actd.requests.service.RpcMethods;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Sends requests to the member in this process, with the member's own authority and the limits of any client. They fail
 * with an {@link io.actd.requests.RpcException}. Thread-safe.
 *
 * @param tenants returns the current tenants, among which the registry shares its limits
 */
public record LocalClient(RequestProcessor processor, Supplier<Tenants> tenants) {
    /**
     * Returns a client that takes the tenants from the extension that provides them. Without one, there are no tenants.
     */
    public static LocalClient of(OpenedMember member, MemberSetup setup) {
        var prefixes = setup.find(TenantPrefixes.class).orElse(state -> List.of());
        return new LocalClient(
                member.processor(),
                () -> new Tenants(prefixes.in(member.api().state().current())));
    }

    public ActorSystem<?> system() {
        return processor.system();
    }

    /**
     * Reads a key from the local store, and blocks meanwhile. All fields are 0 or empty if it does not exist.
     *
     * @throws java.util.concurrent.CompletionException if the request fails
     */
    public KeyValue get(ByteString key) {
        var found = range(RangeRequest.newBuilder().setKey(key).setSerializable(true))
                .join();
        return found.getKvsCount() == 0 ? KeyValue.getDefaultInstance() : found.getKvs(0);
    }

    /** Runs a Txn with a write, which this member may append only as the leader of this term. */
    public CompletionStage<TxnResponse> txn(long term, TxnRequest txn) {
        return processor.call(RpcMethods.TXN.operationOf(txn, Caller.MEMBER), term, TxnResponse.class);
    }

    CompletionStage<Long> revision(boolean linearizable) {
        var anyKey =
                RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("/")).setCountOnly(true);
        return range(anyKey.setSerializable(!linearizable))
                .thenApply(response -> response.getHeader().getRevision());
    }

    /** Returns the key-values at a revision, in pages of bounded size. */
    Source<List<KeyValue>, ?> list(KeyRange range, long revision) {
        var request = RangeRequest.newBuilder().setKey(range.key()).setRangeEnd(range.end());
        return processor.stream(
                        RpcMethods.RANGE_STREAM,
                        request.setRevision(revision).setSerializable(true).build())
                .map(page -> ((RangeStreamResponse) page.message())
                        .getRangeResponse()
                        .getKvsList());
    }

    /** Returns the responses of a watch, with large revisions in fragments. */
    Source<WatchResponse, ?> watch(KeyRange range, long startRevision) {
        var create = WatchCreateRequest.newBuilder().setKey(range.key()).setRangeEnd(range.end());
        var request = WatchRequest.newBuilder()
                .setCreateRequest(create.setStartRevision(startRevision).setFragment(true));
        return processor.stream(RpcMethods.WATCH, request.build())
                .mapAsync(1, body -> CompletableFuture.supplyAsync(() -> (WatchResponse) body.readAll(), executor()));
    }

    /** Returns the executor for work that blocks or takes long. */
    public Executor executor() {
        return system().dispatchers().lookup(DispatcherSelector.fromConfig("actd.registry-dispatcher"));
    }

    private CompletableFuture<RangeResponse> range(RangeRequest.Builder request) {
        return processor.call(RpcMethods.RANGE.operationOf(request.build(), Caller.MEMBER), 0, RangeResponse.class);
    }
}
