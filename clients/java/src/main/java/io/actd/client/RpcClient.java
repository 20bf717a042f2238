package io.actd.client;

import io.actd.client.Call.Effect;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/** The KV and Lease RPCs as futures, which complete on a network thread. */
final class RpcClient {
    private static final int PAGE = 1_000;

    private final ActiveCalls calls;
    /** The sessions that are not lost. Closing the client marks them as lost, which notifies their listeners. */
    final Set<Session> sessions = ConcurrentHashMap.newKeySet();

    RpcClient(ActiveCalls calls) {
        this.calls = calls;
    }

    CompletableFuture<Result.Got> get(Op.Get get) {
        var call = calls.call(KVGrpc.getRangeMethod(), ProtoConverter.range(get), ProtoConverter::got, Effect.READ);
        if (get.revision() == 0) return call;
        var answer = new CompletableFuture<Result.Got>();
        call.whenComplete((got, failure) -> {
            if (failure == null) answer.complete(got);
            else if (failure instanceof CompactedException compacted) tellOldest(get, compacted, answer);
            else answer.completeExceptionally(failure);
        });
        return answer;
    }

    /**
     * The error of a read does not contain the compact revision. A watch from the same revision reports it, so this
     * opens one.
     */
    private void tellOldest(Op.Get get, CompactedException compacted, CompletableFuture<Result.Got> answer) {
        var watch = WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder()
                        .setKey(ProtoConverter.bytes(get.keys().from()))
                        .setStartRevision(get.revision()))
                .build();
        calls.call(
                        WatchGrpc.getWatchMethod(),
                        watch,
                        WatchResponse::getCompactRevision,
                        Effect.READ,
                        calls.settings().patience())
                .whenComplete((oldest, failure) -> answer.completeExceptionally(new CompactedException(
                        String.valueOf(compacted.getMessage()), compacted.status(), failure == null ? oldest : 0)));
    }

    /** Reads the whole range at one revision, in pages. */
    CompletableFuture<Result.Got> copy(Keys keys) {
        return get(Op.get(keys).limit(PAGE)).thenCompose(page -> copy(keys, page, new ArrayList<>(page.items())));
    }

    private CompletableFuture<Result.Got> copy(Keys keys, Result.Got page, List<KeyValue> items) {
        if (!page.isPartial())
            return CompletableFuture.completedFuture(new Result.Got(List.copyOf(items), items.size(), page.revision()));
        var rest = keys.behind(items.getLast().key());
        return get(Op.get(rest).limit(PAGE).at(page.revision())).thenCompose(more -> {
            items.addAll(more.items());
            var next = new Result.Got(more.items(), more.count(), page.revision());
            return copy(keys, next, items);
        });
    }

    CompletableFuture<Result.Written> put(Op.Put put) {
        return calls.call(KVGrpc.getPutMethod(), ProtoConverter.put(put), ProtoConverter::written, Effect.ONCE);
    }

    CompletableFuture<Result.Deleted> delete(Op.Delete delete) {
        return calls.call(
                KVGrpc.getDeleteRangeMethod(), ProtoConverter.delete(delete), ProtoConverter::deleted, Effect.ONCE);
    }

    CompletableFuture<Result.Committed> commit(Op.Txn txn, boolean repeatable, Duration timeout) {
        var effect = onlyReads(txn) ? Effect.READ : repeatable ? Effect.REPEATABLE : Effect.ONCE;
        return calls.call(KVGrpc.getTxnMethod(), ProtoConverter.txn(txn), ProtoConverter::committed, effect, timeout);
    }

    private static boolean onlyReads(Op op) {
        return switch (op) {
            case Op.Get get -> true;
            case Op.Put put -> false;
            case Op.Delete delete -> false;
            case Op.Txn txn ->
                txn.then().stream().allMatch(RpcClient::onlyReads)
                        && txn.otherwise().stream().allMatch(RpcClient::onlyReads);
        };
    }

    CompletableFuture<Void> compact(long revision) {
        var request = CompactionRequest.newBuilder().setRevision(revision).build();
        return calls.call(KVGrpc.getCompactMethod(), request, done -> null, Effect.ONCE);
    }

    /** Grants a lease; its TTL may be longer than requested. If the response is lost, the lease expires unused. */
    CompletableFuture<LeaseLife> grant(long seconds) {
        var request = LeaseGrantRequest.newBuilder().setTTL(seconds).build();
        return calls.call(
                LeaseGrpc.getLeaseGrantMethod(),
                request,
                answer -> new LeaseLife(answer.getID(), answer.getTTL()),
                Effect.REPEATABLE);
    }

    /** Renews a lease and returns its TTL in seconds; 0 if it no longer exists. */
    CompletableFuture<Long> keepAlive(long lease, Duration timeout) {
        var request = LeaseKeepAliveRequest.newBuilder().setID(lease).build();
        return calls.call(
                LeaseGrpc.getLeaseKeepAliveMethod(), request, LeaseKeepAliveResponse::getTTL, Effect.READ, timeout);
    }

    CompletableFuture<Void> revoke(long lease) {
        var request = LeaseRevokeRequest.newBuilder().setID(lease).build();
        return calls.call(LeaseGrpc.getLeaseRevokeMethod(), request, done -> null, Effect.REPEATABLE);
    }

    /** A granted lease and its TTL in seconds. */
    record LeaseLife(long id, long seconds) {}
}
