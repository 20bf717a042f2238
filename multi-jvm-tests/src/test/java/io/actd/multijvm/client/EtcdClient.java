package io.actd.multijvm.client;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.CompactionResponse;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.DeleteRangeResponse;
import io.actd.protocol.api.HashKVRequest;
import io.actd.protocol.api.HashKVResponse;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.testkit.check.KeyRange;
import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.Iterator;
import java.util.concurrent.TimeUnit;

/** One connection to one server. Calls fail after {@link Await#TIMEOUT} or the given time, and are not retried. */
public final class EtcdClient implements AutoCloseable {
    private static final int MAX_RESPONSE_BYTES = 256 << 20;

    private final ManagedChannel channel;
    private final Duration deadline;

    private EtcdClient(ManagedChannel channel, Duration deadline) {
        this.channel = channel;
        this.deadline = deadline;
    }

    /** Connects to {@code host:port} without TLS, or to a URL. With https, it uses the {@link Certificates}. */
    public static EtcdClient connect(String endpoint) {
        return connect(endpoint, Await.TIMEOUT);
    }

    /** As {@link #connect(String)}; calls fail after the given time. */
    public static EtcdClient connect(String endpoint, Duration deadline) {
        return new EtcdClient(builder(endpoint).build(), deadline);
    }

    /** As {@link #connect(String, Duration)}, from this local IP address and on this NIO event loop. */
    public static EtcdClient connectFrom(String source, EventLoopGroup loop, String endpoint, Duration deadline) {
        var picker = new NettyChannelBuilder.LocalSocketPicker() {
            @Override
            public SocketAddress createSocketAddress(SocketAddress remote, Attributes attributes) {
                return new InetSocketAddress(source, 0);
            }
        };
        return new EtcdClient(
                builder(endpoint)
                        .localSocketPicker(picker)
                        .eventLoopGroup(loop)
                        .channelType(NioSocketChannel.class)
                        .directExecutor()
                        .build(),
                deadline);
    }

    private static NettyChannelBuilder builder(String endpoint) {
        URI address = URI.create(endpoint.contains("://") ? endpoint : "http://" + endpoint);
        var builder = NettyChannelBuilder.forAddress(new InetSocketAddress(address.getHost(), address.getPort()))
                .disableRetry()
                .userAgent("testkit") // it knows one member, so it waits there instead of being sent away
                .maxInboundMessageSize(MAX_RESPONSE_BYTES);
        if (address.getScheme().equals("http")) builder.usePlaintext();
        else builder.sslContext(Certificates.GRPC_CONTEXT);
        return builder;
    }

    /** The gRPC channel, for calls for which this class has no method. */
    public ManagedChannel channel() {
        return channel;
    }

    /** Calls and waits; throws {@link io.grpc.StatusRuntimeException}. */
    public <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
        return ClientCalls.blockingUnaryCall(channel, method, options(), request);
    }

    /** Calls with this metadata and waits. */
    public <Q, R> R call(MethodDescriptor<Q, R> method, Q request, Metadata headers) {
        var intercepted = ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers));
        return ClientCalls.blockingUnaryCall(intercepted, method, options(), request);
    }

    /** Calls without waiting. */
    public <Q, R> ListenableFuture<R> send(MethodDescriptor<Q, R> method, Q request) {
        return ClientCalls.futureUnaryCall(channel.newCall(method, options()), request);
    }

    /** Sends one request on a stream and waits for the first response. */
    public <Q, R> R first(MethodDescriptor<Q, R> method, Q request) {
        Iterator<R> responses = ClientCalls.blockingServerStreamingCall(channel, method, options(), request);
        if (!responses.hasNext()) {
            throw Status.UNKNOWN.withDescription("closed without a response").asRuntimeException();
        }
        return responses.next();
    }

    private CallOptions options() {
        return CallOptions.DEFAULT.withDeadlineAfter(deadline.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** A key or value. */
    public static ByteString bytes(String text) {
        return ByteString.copyFromUtf8(text);
    }

    /** Puts a key. */
    public PutResponse put(String key, String value) {
        return call(
                KVGrpc.getPutMethod(),
                PutRequest.newBuilder()
                        .setKey(bytes(key))
                        .setValue(bytes(value))
                        .build());
    }

    /** Reads one key, linearizable. */
    public RangeResponse get(String key) {
        return call(
                KVGrpc.getRangeMethod(),
                RangeRequest.newBuilder().setKey(bytes(key)).build());
    }

    /** Reads all keys at a revision, 0 for the newest. */
    public RangeResponse all(long revision) {
        return call(
                KVGrpc.getRangeMethod(),
                RangeRequest.newBuilder()
                        .setKey(KeyRange.ZERO)
                        .setRangeEnd(KeyRange.ZERO)
                        .setRevision(revision)
                        .build());
    }

    /** Deletes one key. */
    public DeleteRangeResponse delete(String key) {
        return call(
                KVGrpc.getDeleteRangeMethod(),
                DeleteRangeRequest.newBuilder().setKey(bytes(key)).build());
    }

    /** Makes revisions below this one unreadable. */
    public CompactionResponse compact(long revision) {
        return call(
                KVGrpc.getCompactMethod(),
                CompactionRequest.newBuilder().setRevision(revision).build());
    }

    /** Hash of the history up to a revision, 0 for the newest. */
    public HashKVResponse hashKv(long revision) {
        return call(
                MaintenanceGrpc.getHashKVMethod(),
                HashKVRequest.newBuilder().setRevision(revision).build());
    }

    /** Renews a lease once, on a stream of its own. */
    public LeaseKeepAliveResponse keepAliveOnce(long lease) {
        try (var stream = DuplexStream.open(channel, LeaseGrpc.getLeaseKeepAliveMethod())) {
            stream.send(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
            return stream.await(0);
        }
    }

    /** Opens a Watch stream. */
    public WatchStreamClient watch() {
        return WatchStreamClient.open(channel);
    }

    @Override
    public void close() {
        channel.shutdownNow();
        try {
            channel.awaitTermination(5, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
