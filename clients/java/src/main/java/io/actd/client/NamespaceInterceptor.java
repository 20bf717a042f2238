package io.actd.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.LeaseTimeToLiveResponse;
import io.actd.protocol.extension.QuotaListResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;

/**
 * Adds the namespace to the keys of every request on a channel, and removes it from the keys of every response. Keys
 * are found by the names of their fields, so a new call is confined to the namespace without being listed here.
 */
final class NamespaceInterceptor implements ClientInterceptor {
    private static final ByteString UNBOUNDED = ProtoConverter.bytes(Keys.all().end());

    private static final Set<String> KEY_FIELDS = Set.of("key", "keys", "next_key", "range_end", "prefix");

    private final ByteString prefix;
    private final ByteString prefixEnd;

    NamespaceInterceptor(Bytes namespace) {
        this.prefix = ProtoConverter.bytes(namespace);
        this.prefixEnd = ProtoConverter.bytes(Keys.prefix(namespace).end());
    }

    @Override
    @SuppressWarnings("unchecked") // mapKeys returns the type that it is given
    public <Q, A> ClientCall<Q, A> interceptCall(MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
        // Permissions have full keys.
        if (AuthGrpc.SERVICE_NAME.equals(method.getServiceName())) return next.newCall(method, options);
        return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
            @Override
            public void sendMessage(Q message) {
                super.sendMessage((Q) mapKeys((Message) message, NamespaceInterceptor.this::add));
            }

            @Override
            public void start(Listener<A> listener, Metadata headers) {
                var stripping = new SimpleForwardingClientCallListener<>(listener) {
                    @Override
                    public void onMessage(A message) {
                        var visible = withoutForeignKeys((Message) message);
                        super.onMessage((A)
                                mapKeys(visible, (field, key) -> key.isEmpty() ? key : key.substring(prefix.size())));
                    }
                };
                super.start(stripping, headers);
            }
        };
    }

    private ByteString add(FieldDescriptor field, ByteString key) {
        if (field.getName().equals("range_end") && key.equals(UNBOUNDED)) return prefixEnd;
        // An empty prefix, or the empty key of a watch, is the start of all keys. Other empty keys stay empty, so that
        // the store treats them as it does without a namespace.
        boolean isStart =
                field.getName().equals("prefix") || field.getFullName().endsWith(".WatchCreateRequest.key");
        return key.isEmpty() && !isStart ? key : prefix.concat(key);
    }

    /** Leases and quotas belong to the whole store, so they can have keys outside the namespace. */
    private Message withoutForeignKeys(Message response) {
        if (response instanceof LeaseTimeToLiveResponse lease) {
            var keys = lease.getKeysList().stream().filter(key -> key.startsWith(prefix));
            return lease.toBuilder().clearKeys().addAllKeys(keys.toList()).build();
        }
        if (response instanceof QuotaListResponse list) {
            var quotas = list.getQuotasList().stream()
                    .filter(usage -> usage.getQuota().getPrefix().startsWith(prefix));
            return list.toBuilder().clearQuotas().addAllQuotas(quotas.toList()).build();
        }
        return response;
    }

    /** Replaces each key in a message and in the messages within it. */
    private static Message mapKeys(Message message, BiFunction<FieldDescriptor, ByteString, ByteString> mapping) {
        var result = message.toBuilder();
        for (var field : message.getDescriptorForType().getFields()) {
            boolean isKey = field.getType() == FieldDescriptor.Type.BYTES && KEY_FIELDS.contains(field.getName());
            if (!isKey && field.getType() != FieldDescriptor.Type.MESSAGE) continue;
            UnaryOperator<Object> map =
                    value -> isKey ? mapping.apply(field, (ByteString) value) : mapKeys((Message) value, mapping);
            var value = message.getField(field);
            if (value instanceof List<?> all) {
                result.setField(field, all.stream().map(map).toList());
            } else if (isKey || message.hasField(field)) {
                result.setField(field, map.apply(value));
            }
        }
        return result.build();
    }
}
