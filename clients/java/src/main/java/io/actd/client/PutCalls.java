package io.actd.client;

import io.actd.client.Call.Idempotency;
import io.actd.protocol.PutMetadata;
import io.actd.protocol.SequentialKeys;
import io.actd.protocol.api.KVGrpc;
import io.grpc.Metadata;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Sends puts and transactions. A TTL or a sequential key travels as metadata. */
final class PutCalls {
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

    PutCalls(ActiveCalls calls) {
        this.calls = calls;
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
                Options.of(put).headers());
    }

    CompletableFuture<Result.TxnResult> commit(Op.Txn txn, Idempotency idempotency, Duration timeout) {
        var distinct = Options.ofAll(txn).distinct().toList();
        if (distinct.size() > 1)
            throw new IllegalArgumentException(
                    "the puts of a transaction must have the same TTL, and all or none must have a sequential key");
        var options = distinct.isEmpty() ? Options.NONE : distinct.getFirst();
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
                options.headers());
    }
}
