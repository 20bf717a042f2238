package io.actd.node.tracing;

import com.google.protobuf.Empty;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ServerCalls;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/** Receives spans over OTLP. It reads the messages by field numbers, without generated classes. */
final class Collector implements AutoCloseable {
    /** A span. IDs are hex, {@code parent} is empty for a root span, and times are nanoseconds since the epoch. */
    record Received(String trace, String id, String parent, String name, long startNanos, long ended) {}

    final BlockingQueue<Received> spans = new LinkedBlockingQueue<>();
    private final Server server;
    private volatile boolean responding = true;

    Collector() throws IOException {
        var export = MethodDescriptor.<Empty, Empty>newBuilder()
                .setType(MethodDescriptor.MethodType.UNARY)
                .setFullMethodName("opentelemetry.proto.collector.trace.v1.TraceService/Export")
                .setRequestMarshaller(ProtoUtils.marshaller(Empty.getDefaultInstance()))
                .setResponseMarshaller(ProtoUtils.marshaller(Empty.getDefaultInstance()))
                .build();
        server = NettyServerBuilder.forPort(0)
                .addService(ServerServiceDefinition.builder("opentelemetry.proto.collector.trace.v1.TraceService")
                        .addMethod(export, ServerCalls.<Empty, Empty>asyncUnaryCall((request, response) -> {
                            receive(request.getUnknownFields());
                            if (!responding) return;
                            response.onNext(Empty.getDefaultInstance());
                            response.onCompleted();
                        }))
                        .build())
                .build()
                .start();
    }

    /** From now on exports are received but get no response, so the exporter waits for its timeout. */
    void stopResponding() {
        responding = false;
    }

    String address() {
        return "127.0.0.1:" + server.getPort();
    }

    private void receive(UnknownFieldSet request) {
        for (var resource : messages(request, 1)) {
            for (var scope : messages(resource, 2)) {
                for (var span : messages(scope, 2)) {
                    spans.add(new Received(
                            hex(span, 1),
                            hex(span, 2),
                            hex(span, 4),
                            span.getField(5).getLengthDelimitedList().getFirst().toStringUtf8(),
                            span.getField(7).getFixed64List().getFirst(),
                            span.getField(8).getFixed64List().getFirst()));
                }
            }
        }
    }

    private static List<UnknownFieldSet> messages(UnknownFieldSet message, int field) {
        return message.getField(field).getLengthDelimitedList().stream()
                .map(bytes -> {
                    try {
                        return UnknownFieldSet.parseFrom(bytes);
                    } catch (InvalidProtocolBufferException e) {
                        throw new AssertionError("no message in field " + field, e);
                    }
                })
                .toList();
    }

    private static String hex(UnknownFieldSet message, int field) {
        var bytes = message.getField(field).getLengthDelimitedList();
        return bytes.isEmpty() ? "" : HexFormat.of().formatHex(bytes.getFirst().toByteArray());
    }

    @Override
    public void close() {
        server.shutdownNow();
    }
}
