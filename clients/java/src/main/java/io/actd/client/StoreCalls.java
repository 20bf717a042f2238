package io.actd.client;

import io.actd.client.Call.Idempotency;
import io.actd.protocol.PutMetadata;
import io.actd.protocol.SequentialKeys;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrantResponse;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import io.actd.protocol.api.LeaseLeasesRequest;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.LeaseStatus;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.grpc.Metadata;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/** The KV and Lease RPCs as futures, which complete on a network thread. */
final class StoreCalls {
    private static final int PAGE_SIZE = 1_000;

    final TimeTravelCalls timeTravel;
    final UsageCalls usage;
    private final ActiveCalls calls;
    /** The sessions that are not lost. Closing the client marks them as lost, which notifies their listeners. */
    final Set<Session> sessions = ConcurrentHashMap.newKeySet();

    StoreCalls(ActiveCalls calls) {
        this.calls = calls;
        this.timeTravel = new TimeTravelCalls(calls);
        this.usage = new UsageCalls(calls);
    }

    CompletableFuture<Result.GetResult> get(Op.Get get) {
        var call = calls.call(
                KVGrpc.getRangeMethod(), ProtoConverter.range(get), ProtoConverter::getResult, Idempotency.READ_ONLY);
        if (get.revision() == 0) return call;
        var response = new CompletableFuture<Result.GetResult>();
        call.whenComplete((result, failure) -> {
            if (failure == null) response.complete(result);
            else if (failure instanceof CompactedException compacted) failWithCompactRevision(get, compacted, response);
            else response.completeExceptionally(failure);
        });
        return response;
    }

    /**
     * The error of a read does not contain the compact revision. A watch from the same revision reports it, so this
     * opens one.
     */
    private void failWithCompactRevision(
            Op.Get get, CompactedException compacted, CompletableFuture<Result.GetResult> response) {
        var watch = WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder()
                        .setKey(ProtoConverter.bytes(get.keys().from()))
                        .setStartRevision(get.revision()))
                .build();
        calls.call(
                        WatchGrpc.getWatchMethod(),
                        watch,
                        WatchResponse::getCompactRevision,
                        Idempotency.READ_ONLY,
                        calls.settings().hedgeDelay())
                .whenComplete((oldest, failure) -> response.completeExceptionally(new CompactedException(
                        String.valueOf(compacted.getMessage()), compacted.status(), failure == null ? oldest : 0)));
    }

    /** Reads the whole range at one revision, in pages. */
    CompletableFuture<Result.GetResult> getAll(Keys keys) {
        return get(Op.get(keys).limit(PAGE_SIZE))
                .thenCompose(page -> getAll(keys, page, new ArrayList<>(page.keyValues())));
    }

    private CompletableFuture<Result.GetResult> getAll(Keys keys, Result.GetResult page, List<KeyValue> keyValues) {
        if (!page.hasMore()) {
            return CompletableFuture.completedFuture(
                    new Result.GetResult(List.copyOf(keyValues), keyValues.size(), page.revision()));
        }
        var rest = keys.after(keyValues.get(keyValues.size() - 1).key());
        return get(Op.get(rest).limit(PAGE_SIZE).at(page.revision())).thenCompose(more -> {
            keyValues.addAll(more.keyValues());
            var next = new Result.GetResult(more.keyValues(), more.count(), page.revision());
            return getAll(keys, next, keyValues);
        });
    }

    CompletableFuture<Result.PutResult> put(Op.Put put) {
        var request = ProtoConverter.put(put);
        return calls.call(
                KVGrpc.getPutMethod(),
                request,
                response -> ProtoConverter.putResult(
                        put.sequential()
                                ? SequentialKeys.name(
                                        request, response.getHeader().getRevision())
                                : request,
                        response),
                Idempotency.AT_MOST_ONCE,
                calls.settings().timeout(),
                PutOptions.of(put).headers(),
                Integer.MAX_VALUE);
    }

    CompletableFuture<Result.DeleteResult> delete(Op.Delete delete) {
        return calls.call(
                KVGrpc.getDeleteRangeMethod(),
                ProtoConverter.delete(delete),
                ProtoConverter::deleteResult,
                Idempotency.AT_MOST_ONCE);
    }

    CompletableFuture<Result.TxnResult> commit(Op.Txn txn, boolean idempotent, Duration timeout, int maxResponseBytes) {
        // The error would claim that nothing was written.
        if (maxResponseBytes < Integer.MAX_VALUE && !isReadOnly(txn)) {
            throw new IllegalArgumentException("only a read-only transaction can limit its response");
        }
        var idempotency = isReadOnly(txn)
                ? Idempotency.READ_ONLY
                : idempotent ? Idempotency.IDEMPOTENT : Idempotency.AT_MOST_ONCE;
        var distinct = new ArrayList<PutOptions>(1);
        PutOptions.addDistinct(txn, distinct);
        if (distinct.size() > 1) {
            throw new IllegalArgumentException(
                    "the puts of a transaction must have the same TTL, and all or none must have a sequential key");
        }
        var options = distinct.isEmpty() ? PutOptions.NONE : distinct.get(0);
        var request = ProtoConverter.txn(txn);
        return calls.call(
                KVGrpc.getTxnMethod(),
                request,
                response -> ProtoConverter.txnResult(
                        options.sequential()
                                ? SequentialKeys.name(
                                        request, response.getHeader().getRevision())
                                : request,
                        response),
                idempotency,
                timeout,
                options.headers(),
                maxResponseBytes);
    }

    private static boolean isReadOnly(Op op) {
        if (!(op instanceof Op.Txn txn)) return op instanceof Op.Get;
        return txn.then().stream().allMatch(StoreCalls::isReadOnly)
                && txn.otherwise().stream().allMatch(StoreCalls::isReadOnly);
    }

    CompletableFuture<Void> compact(long revision) {
        var request = CompactionRequest.newBuilder().setRevision(revision).build();
        return calls.call(KVGrpc.getCompactMethod(), request, done -> null, Idempotency.AT_MOST_ONCE);
    }

    /** Grants a lease; its TTL may be longer than requested. If the response is lost, the lease expires unused. */
    CompletableFuture<LeaseGrantResponse> grant(long ttlSeconds) {
        var request = LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).build();
        return calls.call(LeaseGrpc.getLeaseGrantMethod(), request, response -> response, Idempotency.IDEMPOTENT);
    }

    /** Renews a lease and returns its TTL in seconds; 0 if it no longer exists. */
    CompletableFuture<Long> keepAlive(long lease, Duration timeout) {
        var request = LeaseKeepAliveRequest.newBuilder().setID(lease).build();
        return calls.call(
                LeaseGrpc.getLeaseKeepAliveMethod(),
                request,
                LeaseKeepAliveResponse::getTTL,
                Idempotency.READ_ONLY,
                timeout);
    }

    CompletableFuture<Void> revoke(long lease) {
        var request = LeaseRevokeRequest.newBuilder().setID(lease).build();
        return calls.call(LeaseGrpc.getLeaseRevokeMethod(), request, done -> null, Idempotency.IDEMPOTENT);
    }

    CompletableFuture<Long> grantLease(Duration ttl) {
        if (ttl.compareTo(Duration.ZERO) <= 0) throw new IllegalArgumentException("the TTL must be positive: " + ttl);
        return grant(ttl.plusNanos(999_999_999).toSeconds()).thenApply(LeaseGrantResponse::getID);
    }

    CompletableFuture<Duration> renewLease(long lease) {
        return keepAlive(lease, calls.settings().timeout()).thenApply(seconds -> {
            if (seconds <= 0) throw new LeaseNotFoundException("etcdserver: requested lease not found", "NOT_FOUND");
            return Duration.ofSeconds(seconds);
        });
    }

    /** A missing lease counts as revoked, because a retry cannot tell whether its first attempt has revoked it. */
    CompletableFuture<Void> revokeLease(long lease) {
        return revoke(lease)
                .exceptionallyCompose(failure -> failure instanceof LeaseNotFoundException
                        ? CompletableFuture.completedFuture(null)
                        : CompletableFuture.failedFuture(failure));
    }

    CompletableFuture<Optional<LeaseInfo>> lease(long lease) {
        var request =
                LeaseTimeToLiveRequest.newBuilder().setID(lease).setKeys(true).build();
        return calls.call(
                LeaseGrpc.getLeaseTimeToLiveMethod(), request, ProtoConverter::leaseInfo, Idempotency.READ_ONLY);
    }

    CompletableFuture<List<Long>> leases() {
        return calls.call(
                LeaseGrpc.getLeaseLeasesMethod(),
                LeaseLeasesRequest.getDefaultInstance(),
                response -> response.getLeasesList().stream()
                        .map(LeaseStatus::getID)
                        .toList(),
                Idempotency.READ_ONLY);
    }

    /** What a put needs beyond etcd's API. It travels as metadata. */
    private record PutOptions(long ttlSeconds, boolean sequential) {
        static final PutOptions NONE = new PutOptions(0, false);

        static PutOptions of(Op.Put put) {
            return new PutOptions(put.ttl().plusNanos(999_999_999).toSeconds(), put.sequential());
        }

        static void addDistinct(Op op, List<PutOptions> found) {
            if (op instanceof Op.Put put) {
                var options = of(put);
                if (!found.contains(options)) found.add(options);
            } else if (op instanceof Op.Txn txn) {
                for (var nested : txn.then()) addDistinct(nested, found);
                for (var nested : txn.otherwise()) addDistinct(nested, found);
            }
        }

        Metadata headers() {
            var headers = new Metadata();
            if (ttlSeconds > 0) headers.put(Call.header(PutMetadata.TTL), Long.toString(ttlSeconds));
            if (sequential) headers.put(Call.header(PutMetadata.SEQUENTIAL), "true");
            return headers;
        }
    }
}
