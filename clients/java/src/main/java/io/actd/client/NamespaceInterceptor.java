package io.actd.client;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.DeleteRangeResponse;
import io.actd.protocol.api.LeaseTimeToLiveResponse;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.TxnResponse;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.extension.ChangesRequest;
import io.actd.protocol.extension.ChangesResponse;
import io.actd.protocol.extension.PrefixUsage;
import io.actd.protocol.extension.QuotaListResponse;
import io.actd.protocol.extension.QuotaSetRequest;
import io.actd.protocol.extension.UndoRequest;
import io.actd.protocol.extension.UndoResponse;
import io.actd.protocol.extension.UsageRequest;
import io.actd.protocol.extension.UsageResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;

/** Adds the namespace to the keys of every request on a channel, and removes it from the keys of every response. */
final class NamespaceInterceptor implements ClientInterceptor {
    private static final ByteString UNBOUNDED = ProtoConverter.bytes(Keys.all().end());

    private final ByteString prefix;
    private final ByteString prefixEnd;

    NamespaceInterceptor(Bytes namespace) {
        this.prefix = ProtoConverter.bytes(namespace);
        this.prefixEnd = ProtoConverter.bytes(Keys.prefix(namespace).end());
    }

    @Override
    @SuppressWarnings("unchecked") // both conversions return the type that they are given
    public <Q, A> ClientCall<Q, A> interceptCall(MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
        return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
            @Override
            public void sendMessage(Q message) {
                super.sendMessage((Q) addNamespace(message));
            }

            @Override
            public void start(Listener<A> listener, Metadata headers) {
                var stripping = new SimpleForwardingClientCallListener<>(listener) {
                    @Override
                    public void onMessage(A message) {
                        super.onMessage((A) stripNamespace(message));
                    }
                };
                super.start(stripping, headers);
            }
        };
    }

    private Object addNamespace(Object message) {
        return switch (message) {
            case RangeRequest range -> add(range);
            case PutRequest put -> add(put);
            case DeleteRangeRequest delete -> add(delete);
            case TxnRequest txn -> add(txn);
            case UsageRequest usage ->
                usage.toBuilder().setPrefix(prefix.concat(usage.getPrefix())).build();
            case QuotaSetRequest quota -> add(quota);
            case ChangesRequest changes ->
                changes.toBuilder()
                        .setKey(key(changes.getKey()))
                        .setRangeEnd(end(changes.getRangeEnd()))
                        .build();
            case UndoRequest undo ->
                undo.toBuilder()
                        .setKey(key(undo.getKey()))
                        .setRangeEnd(end(undo.getRangeEnd()))
                        .build();
            case WatchRequest watch when watch.hasCreateRequest() -> add(watch);
            default -> message;
        };
    }

    private Object stripNamespace(Object message) {
        return switch (message) {
            case RangeResponse range -> strip(range);
            case PutResponse put -> strip(put);
            case DeleteRangeResponse delete -> strip(delete);
            case TxnResponse txn -> strip(txn);
            case UsageResponse usage -> strip(usage);
            case QuotaListResponse quotas -> strip(quotas);
            case ChangesResponse changes -> strip(changes);
            case UndoResponse undo -> strip(undo);
            case WatchResponse watch -> strip(watch);
            case LeaseTimeToLiveResponse lease -> strip(lease);
            default -> message;
        };
    }

    /** An empty key stays empty, so that the store rejects it as it does without a namespace. */
    private ByteString key(ByteString key) {
        return key.isEmpty() ? key : prefix.concat(key);
    }

    private ByteString end(ByteString end) {
        return end.equals(UNBOUNDED) ? prefixEnd : key(end);
    }

    private RangeRequest add(RangeRequest range) {
        return range.toBuilder()
                .setKey(key(range.getKey()))
                .setRangeEnd(end(range.getRangeEnd()))
                .build();
    }

    private PutRequest add(PutRequest put) {
        return put.toBuilder().setKey(key(put.getKey())).build();
    }

    private DeleteRangeRequest add(DeleteRangeRequest delete) {
        return delete.toBuilder()
                .setKey(key(delete.getKey()))
                .setRangeEnd(end(delete.getRangeEnd()))
                .build();
    }

    private TxnRequest add(TxnRequest txn) {
        var result = txn.toBuilder();
        for (var compare : result.getCompareBuilderList())
            compare.setKey(key(compare.getKey())).setRangeEnd(end(compare.getRangeEnd()));
        result.getSuccessBuilderList().forEach(this::add);
        result.getFailureBuilderList().forEach(this::add);
        return result.build();
    }

    private void add(RequestOp.Builder op) {
        switch (op.getRequestCase()) {
            case REQUEST_RANGE -> op.setRequestRange(add(op.getRequestRange()));
            case REQUEST_PUT -> op.setRequestPut(add(op.getRequestPut()));
            case REQUEST_DELETE_RANGE -> op.setRequestDeleteRange(add(op.getRequestDeleteRange()));
            case REQUEST_TXN -> op.setRequestTxn(add(op.getRequestTxn()));
            case REQUEST_NOT_SET -> {}
        }
    }

    /** A watch accepts an empty key as the start of all keys, so here it gets the prefix too. */
    private WatchRequest add(WatchRequest watch) {
        var result = watch.toBuilder();
        var create = result.getCreateRequestBuilder();
        create.setKey(prefix.concat(create.getKey())).setRangeEnd(end(create.getRangeEnd()));
        return result.build();
    }

    private QuotaSetRequest add(QuotaSetRequest request) {
        var result = request.toBuilder();
        result.getQuotaBuilder().setPrefix(prefix.concat(request.getQuota().getPrefix()));
        return result.build();
    }

    private UsageResponse strip(UsageResponse usage) {
        var result = usage.toBuilder();
        strip(result.getTotalBuilder());
        result.getChildrenBuilderList().forEach(this::strip);
        result.getHotKeysBuilderList().forEach(this::strip);
        return result.build();
    }

    private void strip(PrefixUsage.Builder usage) {
        usage.setPrefix(usage.getPrefix().substring(prefix.size()));
    }

    /** Leaves out the quotas outside the namespace. */
    private QuotaListResponse strip(QuotaListResponse quotas) {
        var result = quotas.toBuilder().clearQuotas();
        for (var usage : quotas.getQuotasList()) {
            var limited = usage.getQuota().getPrefix();
            if (limited.startsWith(prefix))
                result.addQuotasBuilder()
                        .mergeFrom(usage)
                        .getQuotaBuilder()
                        .setPrefix(limited.substring(prefix.size()));
        }
        return result.build();
    }

    private void strip(KeyValue.Builder keyValue) {
        keyValue.setKey(keyValue.getKey().substring(prefix.size()));
    }

    private RangeResponse strip(RangeResponse range) {
        var result = range.toBuilder();
        result.getKvsBuilderList().forEach(this::strip);
        return result.build();
    }

    private PutResponse strip(PutResponse put) {
        var result = put.toBuilder();
        if (put.hasPrevKv()) strip(result.getPrevKvBuilder());
        return result.build();
    }

    private DeleteRangeResponse strip(DeleteRangeResponse delete) {
        var result = delete.toBuilder();
        result.getPrevKvsBuilderList().forEach(this::strip);
        return result.build();
    }

    private TxnResponse strip(TxnResponse txn) {
        var result = txn.toBuilder();
        for (var op : result.getResponsesBuilderList()) {
            switch (op.getResponseCase()) {
                case RESPONSE_RANGE -> op.setResponseRange(strip(op.getResponseRange()));
                case RESPONSE_PUT -> op.setResponsePut(strip(op.getResponsePut()));
                case RESPONSE_DELETE_RANGE -> op.setResponseDeleteRange(strip(op.getResponseDeleteRange()));
                case RESPONSE_TXN -> op.setResponseTxn(strip(op.getResponseTxn()));
                case RESPONSE_NOT_SET -> {}
            }
        }
        return result.build();
    }

    private WatchResponse strip(WatchResponse watch) {
        var result = watch.toBuilder();
        result.getEventsBuilderList().forEach(this::strip);
        return result.build();
    }

    private ChangesResponse strip(ChangesResponse changes) {
        var result = changes.toBuilder();
        for (var change : result.getChangesBuilderList()) strip(change.getEventBuilder());
        return result.build();
    }

    private UndoResponse strip(UndoResponse undo) {
        var result = undo.toBuilder();
        result.getEventsBuilderList().forEach(this::strip);
        return result.build();
    }

    private void strip(Event.Builder event) {
        strip(event.getKvBuilder());
        if (event.hasPrevKv()) strip(event.getPrevKvBuilder());
    }

    /** Leases belong to the whole store, so a lease can also have keys outside the namespace. They are left out. */
    private LeaseTimeToLiveResponse strip(LeaseTimeToLiveResponse lease) {
        var result = lease.toBuilder().clearKeys();
        for (var key : lease.getKeysList()) if (key.startsWith(prefix)) result.addKeys(key.substring(prefix.size()));
        return result.build();
    }
}
