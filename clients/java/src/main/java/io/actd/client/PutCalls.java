package io.actd.client;

import io.actd.client.Call.Idempotency;
import io.actd.protocol.EtcdError;
import io.actd.protocol.PutMetadata;
import io.actd.protocol.SequentialKeys;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.QuotaListRequest;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Sends puts and transactions. A TTL or a sequential key travels as metadata, which etcd and older members would ignore,
 * so the first such write asks whether the cluster has actd's extensions.
 */
final class PutCalls {
    private static final long POLL_MILLIS = 50;
    private static final Executor POLL_DELAY = CompletableFuture.delayedExecutor(POLL_MILLIS, TimeUnit.MILLISECONDS);

    /** What a put needs beyond etcd's API. */
    private record Options(long ttlSeconds, boolean sequential) {
        static final Options NONE = new Options(0, false);

        static Options of(Op.Put put) {
            return new Options(put.ttl().plusNanos(999_999_999).toSeconds(), put.sequential());
        }

        static Stream<Options> ofAll(Op op) {
            return switch (op) {
                case Op.Put put -> Stream.of(of(put));
                case Op.Txn txn ->
                    Stream.concat(txn.then().stream(), txn.otherwise().stream()).flatMap(Options::ofAll);
                case Op.Get get -> Stream.empty();
                case Op.Delete delete -> Stream.empty();
            };
        }

        Metadata headers() {
            var headers = new Metadata();
            if (ttlSeconds > 0) headers.put(key(PutMetadata.TTL), Long.toString(ttlSeconds));
            if (sequential) headers.put(key(PutMetadata.SEQUENTIAL), "true");
            return headers;
        }

        private static Metadata.Key<String> key(String name) {
            return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
        }
    }

    private final ActiveCalls calls;
    private volatile boolean supported;

    PutCalls(ActiveCalls calls) {
        this.calls = calls;
    }

    CompletableFuture<Result.PutResult> put(Op.Put put) {
        var request = ProtoConverter.put(put);
        return call(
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
                Options.of(put));
    }

    CompletableFuture<Result.TxnResult> commit(Op.Txn txn, Idempotency idempotency, Duration timeout) {
        var distinct = Options.ofAll(txn).distinct().toList();
        if (distinct.size() > 1)
            throw new IllegalArgumentException(
                    "the puts of a transaction must have the same TTL, and all or none must have a sequential key");
        var options = distinct.isEmpty() ? Options.NONE : distinct.getFirst();
        var request = ProtoConverter.txn(txn);
        return call(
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
                options);
    }

    private <Q, A, R> CompletableFuture<R> call(
            MethodDescriptor<Q, A> method,
            Q request,
            Function<A, R> result,
            Idempotency idempotency,
            Duration timeout,
            Options options) {
        if (supported || options.equals(Options.NONE))
            return calls.call(method, request, result, idempotency, timeout, options.headers());
        long deadline = System.nanoTime() + timeout.toNanos();
        return awaitSupport(deadline)
                .thenCompose(
                        done -> calls.call(method, request, result, idempotency, until(deadline), options.headers()));
    }

    /** Polls while the cluster is not capable, because a new cluster needs a moment to decide its version. */
    private CompletableFuture<Void> awaitSupport(long deadline) {
        var request = QuotaListRequest.getDefaultInstance();
        return calls.call(
                        ExtensionGrpc.getQuotaListMethod(),
                        request,
                        response -> true,
                        Idempotency.READ_ONLY,
                        until(deadline))
                .thenAccept(answer -> supported = answer)
                .exceptionallyCompose(failure -> {
                    var cause = Store.unwrap(failure);
                    if (cause instanceof StoreException rejected
                            && rejected.status().equals("UNIMPLEMENTED"))
                        cause = new StoreException(
                                "the server does not support a TTL or a sequential key in a put: they need actd",
                                rejected.status());
                    boolean polls = EtcdError.NOT_CAPABLE.text().equals(cause.getMessage())
                            && until(deadline).toMillis() > 4 * POLL_MILLIS;
                    if (!polls) return CompletableFuture.failedFuture(cause);
                    return CompletableFuture.completedFuture(deadline).thenComposeAsync(this::awaitSupport, POLL_DELAY);
                });
    }

    private static Duration until(long deadline) {
        return Duration.ofNanos(Math.max(0, deadline - System.nanoTime()));
    }
}
