package io.actd.node.server;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.node.Actd;
import io.actd.node.config.NodeConfig;
import io.actd.persistence.environment.Failpoints;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.SnapshotRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchRequest;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ref.WeakReference;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A member that has failed leaves nothing behind that would hinder the next one in the same JVM. */
@Tag("slow")
class FailedMemberCleanupTest {
    private static final int VALUES = 24;
    private static final int VALUE_BYTES = 1 << 20;

    private final Set<Thread> before = Thread.getAllStackTraces().keySet();
    private final Failpoints failpoints = new Failpoints();

    @TempDir
    Path dir;

    @Test
    void failureWithUnreadResponses_releasesThreadsFilesAndHeap() throws Exception {
        var peer = "http://127.0.0.1:" + Ports.free();
        var flags = new HashMap<>(MemberFlags.of("m1", dir.resolve("m1"), "http://127.0.0.1:0", peer, "m1=" + peer));
        flags.put("audit-log", dir.resolve("audit.json").toString());
        flags.put("listen-dns-urls", "dns://127.0.0.1:" + Ports.free());
        flags.put("listen-metrics-urls", "http://127.0.0.1:" + Ports.free());
        flags.put("listen-management-urls", "http://127.0.0.1:" + Ports.free());
        flags.put("health-check-networks", "127.0.0.1/32");
        flags.put("enable-distributed-tracing", "true");

        var store = runUntilFailure(NodeConfig.parse(flags));

        Polling.await("the store is collected", Duration.ofSeconds(30), () -> {
            System.gc();
            return Optional.of(store).filter(reference -> reference.refersTo(null));
        });
        for (var thread : Thread.getAllStackTraces().keySet()) {
            if (before.contains(thread) || !thread.getName().startsWith("actd")) continue;
            assertTrue(thread.join(Duration.ofSeconds(30)), "still running: " + thread);
        }
        Actd.start(flags).close();
    }

    private WeakReference<?> runUntilFailure(NodeConfig config) throws Exception {
        var node = Node.start(config, failpoints, (exit, reason) -> {});
        var store = new WeakReference<>(node.member().state().store());
        int port = URI.create(node.clientUrls().getFirst()).getPort();
        var channel = NettyChannelBuilder.forAddress("127.0.0.1", port)
                .usePlaintext()
                .flowControlWindow(64 << 10)
                .maxInboundMessageSize(Integer.MAX_VALUE)
                .build();
        try {
            var kv = KVGrpc.newBlockingStub(channel);
            var put = PutRequest.newBuilder().setValue(ByteString.copyFrom(new byte[VALUE_BYTES]));
            for (int i = 0; i < VALUES; i++) {
                kv.put(put.setKey(ByteString.copyFromUtf8("k" + i)).build());
            }
            var user = AuthUserAddRequest.newBuilder().setName("user").setPassword("secret");
            AuthGrpc.newBlockingStub(channel).userAdd(user.build());
            leaveResponsesUnread(channel);

            failpoints.arm("wal-after-write-before-sync", name -> {
                throw new UncheckedIOException(new IOException("injected"));
            });
            assertThrows(StatusRuntimeException.class, () -> kv.put(put.build()));
            node.terminated().toCompletableFuture().get(2, TimeUnit.MINUTES);
            return store;
        } finally {
            channel.shutdownNow();
        }
    }

    private static void leaveResponsesUnread(Channel channel) throws Exception {
        var from = ByteString.copyFromUtf8("k");
        var to = ByteString.copyFromUtf8("l");
        var range = RangeRequest.newBuilder().setKey(from).setRangeEnd(to).build();
        var watch = WatchCreateRequest.newBuilder().setKey(from).setRangeEnd(to).setStartRevision(1);
        awaitHeaders(channel, KVGrpc.getRangeMethod(), range);
        awaitHeaders(
                channel,
                WatchGrpc.getWatchMethod(),
                WatchRequest.newBuilder().setCreateRequest(watch).build());
        KVGrpc.newBlockingStub(channel).rangeStream(range).next();
        MaintenanceGrpc.newBlockingStub(channel)
                .snapshot(SnapshotRequest.getDefaultInstance())
                .next();
    }

    private static <Q, R> void awaitHeaders(Channel channel, MethodDescriptor<Q, R> method, Q request)
            throws Exception {
        var received = new CompletableFuture<Metadata>();
        var call = channel.newCall(method, CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onHeaders(Metadata headers) {
                        received.complete(headers);
                    }
                },
                new Metadata());
        call.sendMessage(request);
        call.halfClose();
        received.get(1, TimeUnit.MINUTES);
    }
}
