package io.actd.extensions.plainhttp;

import com.google.common.base.CharMatcher;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.actd.grpc.call.Exchanges;
import io.actd.grpc.limit.BodyReader;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.PutMetadata;
import io.actd.protocol.SequentialKeys;
import io.actd.protocol.api.Compare;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.DeleteRangeResponse;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.TxnResponse;
import io.actd.requests.Caller;
import io.actd.requests.RpcException;
import io.actd.requests.service.RpcMethods;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;

/** Serves PUT and DELETE. A write with conditions is a Txn. Methods may throw {@link RpcException}. */
record Writes(Calls calls, BodyReader bodies) {
    private static final Pattern DURATION = Pattern.compile("(\\d{1,9})(ms|s|m|h)");
    private static final Map<String, Long> UNIT_MILLIS = Map.of("ms", 1L, "s", 1000L, "m", 60_000L, "h", 3_600_000L);

    CompletionStage<HttpResponse> put(PlainRequest request) {
        request.allowOnly("cas", "ttl", "sequential");
        var conditions = conditions(request);
        var options = options(request);
        boolean sequential = "true".equals(options.get(PutMetadata.SEQUENTIAL));
        if (sequential && !conditions.isEmpty()) {
            throw PlainRequest.invalid("a condition cannot be combined with sequential");
        }
        return caller(request, options)
                .thenCompose(caller -> bodies.read(request.http(), caller).thenCompose(body -> {
                    var put = PutRequest.newBuilder()
                            .setKey(request.key())
                            .setValue(UnsafeByteOperations.unsafeWrap(body.toArrayUnsafe()))
                            .build();
                    if (!conditions.isEmpty()) {
                        return txn(
                                conditions,
                                RequestOp.newBuilder().setRequestPut(put),
                                caller,
                                txn -> stored(txn.getHeader()));
                    }
                    return calls.unary(RpcMethods.PUT, put, caller, PutResponse.class)
                            .thenApply(response ->
                                    sequential ? created(put, response.getHeader()) : stored(response.getHeader()));
                }));
    }

    private static HttpResponse stored(ResponseHeader header) {
        return PlainResponses.of(200, header.getRevision()).addHeader(PlainResponses.etag(header.getRevision()));
    }

    private static HttpResponse created(PutRequest put, ResponseHeader header) {
        long revision = header.getRevision();
        var key = PercentEncoding.encode(SequentialKeys.name(put, revision).getKey());
        return PlainResponses.text(201, revision, key)
                .addHeader(PlainResponses.etag(revision))
                .addHeader(RawHeader.create("Location", PlainRequest.PATH + key));
    }

    CompletionStage<HttpResponse> delete(PlainRequest request) {
        request.allowOnly("cas", "recurse");
        var conditions = conditions(request);
        boolean recurse = request.flag("recurse");
        if (recurse && !conditions.isEmpty()) throw PlainRequest.invalid("a condition cannot be combined with recurse");
        // An empty key is rejected even as a prefix, so that an unset variable in a script cannot delete the store.
        var delete = DeleteRangeRequest.newBuilder()
                .setKey(request.key())
                .setRangeEnd(recurse ? KeyRange.ofPrefix(request.key()).end() : ByteString.EMPTY)
                .build();
        return caller(request, options(request))
                .thenCompose(caller -> conditions.isEmpty()
                        ? calls.unary(RpcMethods.DELETE_RANGE, delete, caller, DeleteRangeResponse.class)
                                .thenApply(response -> deleted(response.getHeader(), response))
                        : txn(
                                conditions,
                                RequestOp.newBuilder().setRequestDeleteRange(delete),
                                caller,
                                txn -> deleted(
                                        txn.getHeader(), txn.getResponses(0).getResponseDeleteRange())));
    }

    private static HttpResponse deleted(ResponseHeader header, DeleteRangeResponse response) {
        return PlainResponses.text(200, header.getRevision(), Long.toString(response.getDeleted()));
    }

    /**
     * Returns the metadata in the parameters and in the {@code actd-} headers of a write. Parameters take precedence.
     */
    private static Map<String, String> options(PlainRequest request) {
        var options = new HashMap<String, String>();
        if (request.has("ttl")) options.put(PutMetadata.TTL, ttlSeconds(request));
        if (request.flag("sequential")) options.put(PutMetadata.SEQUENTIAL, "true");
        for (var header : request.http().getHeaders()) {
            if (header.lowercaseName().startsWith("actd-")) options.putIfAbsent(header.lowercaseName(), header.value());
        }
        return options;
    }

    /**
     * Converts the parameter {@code ttl} to seconds. A bare number means seconds, as in the header. A duration is
     * rounded up.
     */
    private static String ttlSeconds(PlainRequest request) {
        var text = request.bytes("ttl").toStringUtf8();
        if (CharMatcher.inRange('0', '9').matchesAllOf(text)) return text;
        var parts = DURATION.matcher(text);
        if (!parts.matches()) throw PlainRequest.invalid("ttl must be a duration such as 500ms, 30s or 5m");
        long millis = Long.parseLong(parts.group(1)) * UNIT_MILLIS.getOrDefault(parts.group(2), 0L);
        return Long.toString(Math.ceilDiv(millis, 1000));
    }

    private CompletionStage<Caller> caller(PlainRequest request, Map<String, String> options) {
        return calls.authenticate(request).thenApply(metadata -> {
            metadata.putAll(options);
            return Exchanges.caller(request.http(), metadata);
        });
    }

    private CompletionStage<HttpResponse> txn(
            List<Compare> conditions,
            RequestOp.Builder write,
            Caller caller,
            Function<TxnResponse, HttpResponse> onSuccess) {
        var txn = TxnRequest.newBuilder()
                .addAllCompare(conditions)
                .addSuccess(write)
                .build();
        return calls.unary(RpcMethods.TXN, txn, caller, TxnResponse.class)
                .thenApply(response -> response.getSucceeded()
                        ? onSuccess.apply(response)
                        : PlainResponses.text(
                                412,
                                response.getHeader().getRevision(),
                                "actd: the key does not meet the condition; nothing was changed"));
    }

    /** Returns the preconditions of RFC 9110 §13.1, and {@code cas}. A missing key has the mod revision 0. */
    private static List<Compare> conditions(PlainRequest request) {
        var conditions = new ArrayList<Compare>();
        var key = request.key();
        if (request.has("cas")) conditions.add(compare(key, true, request.number("cas")));
        for (var header : request.http().getHeaders()) {
            boolean match = header.is("if-match");
            if (!match && !header.is("if-none-match")) continue;
            var tag = CharMatcher.is('"').trimFrom(header.value());
            conditions.add(
                    header.value().equals("*")
                            ? compare(key, !match, 0)
                            : compare(key, match, PlainRequest.number("the entity tag in " + header.name(), tag)));
        }
        return conditions;
    }

    private static Compare compare(ByteString key, boolean equal, long modRevision) {
        return Compare.newBuilder()
                .setKey(key)
                .setTarget(Compare.CompareTarget.MOD)
                .setResult(equal ? Compare.CompareResult.EQUAL : Compare.CompareResult.NOT_EQUAL)
                .setModRevision(modRevision)
                .build();
    }
}
