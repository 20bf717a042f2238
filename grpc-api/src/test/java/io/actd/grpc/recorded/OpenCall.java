package io.actd.grpc.recorded;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.util.JsonFormat;
import io.actd.grpc.Json;
import io.actd.grpc.TestServer;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Status;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A call of any kind whose messages are JSON with the names of the {@code .proto} files. */
final class OpenCall extends ClientCall.Listener<DynamicMessage> {
    private static final JsonFormat.Printer PRINTER = JsonFormat.printer().preservingProtoFieldNames();
    private static final long TIMEOUT_SECONDS = 60;

    private final MethodDescriptor method;
    private final ClientCall<DynamicMessage, DynamicMessage> call;
    private final LinkedBlockingQueue<JsonNode> responses = new LinkedBlockingQueue<>();
    private final CompletableFuture<Status> terminated = new CompletableFuture<>();

    OpenCall(Channel channel, MethodDescriptor method, Metadata metadata) {
        this.method = method;
        var type = method.isClientStreaming()
                ? MethodType.BIDI_STREAMING
                : method.isServerStreaming() ? MethodType.SERVER_STREAMING : MethodType.UNARY;
        this.call = channel.newCall(
                TestServer.method(
                        type,
                        method.getService().getFullName() + "/" + method.getName(),
                        DynamicMessage.getDefaultInstance(method.getInputType()),
                        DynamicMessage.getDefaultInstance(method.getOutputType())),
                CallOptions.DEFAULT);
        call.start(this, metadata);
        call.request(Integer.MAX_VALUE);
    }

    void send(String json) throws InvalidProtocolBufferException {
        var message = DynamicMessage.newBuilder(method.getInputType());
        JsonFormat.parser().merge(json, message);
        call.sendMessage(message.build());
        if (!method.isClientStreaming()) call.halfClose();
    }

    void halfClose() {
        if (method.isClientStreaming()) call.halfClose();
    }

    void cancel() {
        call.cancel("enough", null);
    }

    @Override
    public void onMessage(DynamicMessage message) {
        try {
            responses.add(Json.parse(PRINTER.print(message)));
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
        terminated.complete(status);
    }

    /** Returns the next {@code count} responses, or fewer on timeout. */
    JsonNode next(int count) throws InterruptedException {
        var next = JsonNodeFactory.instance.arrayNode();
        while (next.size() < count) {
            var response = responses.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
            if (response == null) break;
            next.add(response);
        }
        return next;
    }

    /** Returns the remaining responses. Call it after the call has closed. */
    JsonNode rest() {
        var rest = JsonNodeFactory.instance.arrayNode();
        for (var response = responses.poll(); response != null; response = responses.poll()) rest.add(response);
        return rest;
    }

    Status awaitStatus() throws Exception {
        return terminated.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    /** Returns an unexpected response, or null if none arrives within a moment. */
    @Nullable
    JsonNode pollUnexpected() throws InterruptedException {
        return responses.poll(300, TimeUnit.MILLISECONDS);
    }
}
