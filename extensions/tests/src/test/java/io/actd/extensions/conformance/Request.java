package io.actd.extensions.conformance;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.actd.extensions.conformance.Exchange.Reply;
import io.actd.extensions.conformance.Server.User;
import io.actd.protocol.RequestId;
import io.actd.requests.StreamOperation;
import io.grpc.Channel;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.UUID;

/**
 * An encoded request, which can be sent any number of times.
 *
 * @param id the request ID, or null
 */
record Request(Case source, String target, byte[] body, String id) {
    private static final ObjectMapper JSON = new ObjectMapper();

    Request withId() {
        return new Request(source, target, body, System.currentTimeMillis() + "-" + UUID.randomUUID());
    }

    /** Starts a call, and reads nothing. Only gRPC uses the channel. */
    Exchange start(Server server, User user, Channel channel) {
        var headers = new HashMap<String, String>();
        if (server.token(user) != null) headers.put("authorization", server.token(user));
        if (id != null) headers.put(RequestId.HEADER, id);
        return switch (source.transport()) {
            case GRPC -> new GrpcExchange(channel, this, headers);
            case GATEWAY, PLAIN -> new HttpExchange(server.socket(), target, headers, body);
            case WEB_SOCKET -> new WebSocketExchange(server.socket(), this, headers);
        };
    }

    /** Returns the response. An endless stream is read up to its first key, or until its watch is cancelled. */
    Reply send(Server server, User user) throws Exception {
        boolean endless = source.operation() instanceof StreamOperation stream && stream.isEndless();
        try (var exchange = start(server, user, server.channel())) {
            return exchange.read(endless);
        }
    }

    static String json(Message message) {
        return JSON.valueToTree(tree(message)).toString();
    }

    private static Object tree(Object value) {
        return switch (value) {
            case Message message -> {
                var fields = new LinkedHashMap<String, Object>();
                message.getAllFields()
                        .forEach((field, content) -> fields.put(
                                field.getName(),
                                field.getType() == FieldDescriptor.Type.UINT64 && content instanceof Long number
                                        ? Long.toUnsignedString(number)
                                        : tree(content)));
                yield fields;
            }
            case List<?> list -> list.stream().map(Request::tree).toList();
            case ByteString bytes -> bytes.toByteArray();
            case Boolean flag -> flag;
            default -> value.toString();
        };
    }
}
