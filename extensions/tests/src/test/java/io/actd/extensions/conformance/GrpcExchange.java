package io.actd.extensions.conformance;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.DynamicMessage;
import io.actd.extensions.conformance.Exchange.Reply;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** A gRPC call of any type with one request. */
final class GrpcExchange extends ClientCall.Listener<byte[]> implements Exchange {
    private static final MethodDescriptor.Marshaller<byte[]> BYTES = new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(byte[] message) {
            return new ByteArrayInputStream(message);
        }

        @Override
        public byte[] parse(InputStream message) {
            try {
                return message.readAllBytes();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    };

    private final ClientCall<byte[], byte[]> call;
    private final Descriptor responseType;
    /** Messages, and then the status. */
    private final BlockingQueue<Object> received = new LinkedBlockingQueue<>();

    private volatile boolean hasHeaders;

    GrpcExchange(Channel channel, Request request, Map<String, String> headers) {
        var method = MethodDescriptor.newBuilder(BYTES, BYTES)
                .setType(MethodDescriptor.MethodType.UNKNOWN)
                .setFullMethodName(request.target());
        var metadata = new Metadata();
        headers.forEach((name, value) -> metadata.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value));
        responseType = request.source().method().descriptor().getOutputType();
        call = channel.newCall(method.build(), CallOptions.DEFAULT);
        call.start(this, metadata);
        call.sendMessage(request.body());
        call.halfClose();
    }

    @Override
    public void onHeaders(Metadata headers) {
        hasHeaders = true;
    }

    @Override
    public void onMessage(byte[] message) {
        received.add(message);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
        received.add(status);
    }

    @Override
    public boolean hasResponded() {
        return hasHeaders || !received.isEmpty();
    }

    @Override
    public Reply read(boolean endless) throws Exception {
        var text = new StringBuilder();
        call.request(Integer.MAX_VALUE);
        while (true) {
            var next = received.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            if (next == null) throw new TimeoutException("no response");
            if (next instanceof Status status) {
                return new Reply(status.isOk(), text + Objects.toString(status.getDescription(), ""));
            }
            text.append(Request.json(DynamicMessage.parseFrom(responseType, (byte[]) next)));
            if (endless && new Reply(true, text.toString()).isConclusive()) return new Reply(true, text.toString());
        }
    }

    @Override
    public void close() {
        call.cancel("closed", null);
    }
}
