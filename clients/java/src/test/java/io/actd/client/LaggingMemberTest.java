package io.actd.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import io.actd.testkit.Ports;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.net.InetSocketAddress;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** Uses a scripted server as a lagging member, because a real member cannot be made to lag at an exact moment. */
class LaggingMemberTest {
    private final AtomicLong revision = new AtomicLong(10);
    private final BlockingQueue<StreamObserver<WatchResponse>> streams = new LinkedBlockingQueue<>();

    private static ResponseHeader.Builder header(long revision) {
        return ResponseHeader.newBuilder().setRevision(revision);
    }

    private void range(RangeRequest request, StreamObserver<RangeResponse> response) {
        response.onNext(
                RangeResponse.newBuilder().setHeader(header(revision.get())).build());
        response.onCompleted();
    }

    /** Each stream delivers one event. The second is created at an older revision than the first has reached. */
    private StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> response) {
        boolean first = revision.get() == 10;
        streams.add(response);
        return new StreamObserver<>() {
            @Override
            public void onNext(WatchRequest request) {
                long id = request.getCreateRequest().getWatchId();
                long present = first ? revision.get() : 5;
                response.onNext(WatchResponse.newBuilder()
                        .setHeader(header(present))
                        .setWatchId(id)
                        .setCreated(true)
                        .build());
                long next = revision.incrementAndGet();
                var keyValue = KeyValue.newBuilder()
                        .setKey(ByteString.copyFromUtf8("a"))
                        .setValue(ByteString.copyFromUtf8("" + next))
                        .setModRevision(next);
                response.onNext(WatchResponse.newBuilder()
                        .setHeader(header(next))
                        .setWatchId(id)
                        .addEvents(Event.newBuilder().setKv(keyValue))
                        .build());
            }

            @Override
            public void onError(Throwable failure) {}

            @Override
            public void onCompleted() {}
        };
    }

    @Test
    void reconnectToLaggingMember_watchResumesWithoutResync() throws Exception {
        int port = Ports.free();
        var server = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", port))
                .addService(ServerServiceDefinition.builder("etcdserverpb.KV")
                        .addMethod(KVGrpc.getRangeMethod(), ServerCalls.asyncUnaryCall(this::range))
                        .build())
                .addService(ServerServiceDefinition.builder("etcdserverpb.Watch")
                        .addMethod(WatchGrpc.getWatchMethod(), ServerCalls.asyncBidiStreamingCall(this::watch))
                        .build())
                .build()
                .start();
        var listener = new WatchTest.RecordingListener();
        try (var client = Store.connect("http://127.0.0.1:" + port);
                var watch = client.watch("a", listener)) {
            assertEquals("a=11", listener.next());
            streams.remove().onError(Status.UNAVAILABLE.asException());
            assertEquals("interrupted", listener.next());
            assertEquals(Set.of("a=12", "resumed"), Set.of(listener.next(), listener.next()));
        } finally {
            server.shutdownNow();
        }
    }
}
