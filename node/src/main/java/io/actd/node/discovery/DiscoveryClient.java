package io.actd.node.discovery;

import com.google.protobuf.ByteString;
import io.actd.node.config.DiscoveryFlags;
import io.actd.protocol.CaTrustManager;
import io.actd.protocol.Pem;
import io.actd.protocol.TlsException;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthenticateRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.KVGrpc.KVBlockingStub;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.mvcc.KeyValue;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import io.grpc.netty.shaded.io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** A blocking client of the discovery cluster that tries the endpoints in turn. Not thread-safe. */
final class DiscoveryClient implements AutoCloseable {
    private static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

    private final DiscoveryFlags flags;
    private final List<ManagedChannel> channels = new ArrayList<>();
    /** The index of the endpoint that responded last. */
    private int current;

    /**
     * @throws IOException if a TLS file cannot be loaded
     */
    DiscoveryClient(DiscoveryFlags flags) throws IOException {
        this.flags = flags;
        for (var endpoint : flags.endpoints()) channels.add(channel(endpoint));
    }

    private ManagedChannel channel(String endpoint) throws IOException {
        int scheme = endpoint.indexOf("://");
        boolean plain =
                endpoint.startsWith("http://") || (scheme < 0 && !flags.tls().byDefault());
        var builder = NettyChannelBuilder.forTarget("dns:///" + endpoint.substring(scheme < 0 ? 0 : scheme + 3))
                .withOption(
                        ChannelOption.CONNECT_TIMEOUT_MILLIS,
                        Math.toIntExact(flags.timeouts().dial().toMillis()))
                .keepAliveTime(flags.timeouts().keepaliveTime().toNanos(), TimeUnit.NANOSECONDS)
                .keepAliveTimeout(flags.timeouts().keepaliveTimeout().toNanos(), TimeUnit.NANOSECONDS);
        if (plain) return builder.usePlaintext().build();
        return builder.sslContext(sslContext(flags.tls())).build();
    }

    /** Uses the JDK's TLS, because BoringSSL supports fewer types of keys. */
    private static SslContext sslContext(DiscoveryFlags.Tls tls) throws IOException {
        var builder = GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK);
        try {
            if (tls.skipVerify()) builder.trustManager(InsecureTrustManagerFactory.INSTANCE);
            else if (tls.caFile().isPresent())
                builder.trustManager(
                        new CaTrustManager(Pem.certificates(tls.caFile().get().toPath())));
            if (tls.certificate().isPresent() && tls.key().isPresent())
                builder.keyManager(
                        Pem.privateKey(tls.key().get().toPath()),
                        Pem.certificates(tls.certificate().get().toPath()));
        } catch (TlsException e) {
            throw new IOException(e.getMessage(), e);
        }
        return builder.build();
    }

    /** Returns the key-values under the prefix, in order of creation. */
    List<KeyValue> list(String prefix) {
        var end = prefix.substring(0, prefix.length() - 1) + (char) (prefix.charAt(prefix.length() - 1) + 1);
        var request = RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(prefix))
                .setRangeEnd(ByteString.copyFromUtf8(end))
                .setSortTarget(RangeRequest.SortTarget.CREATE)
                .setSortOrder(RangeRequest.SortOrder.ASCEND);
        return call(kv -> kv.range(request.build())).getKvsList();
    }

    void put(String key, String value) {
        var request = PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFrom(value, StandardCharsets.UTF_8));
        call(kv -> kv.put(request.build()));
    }

    /**
     * @throws StatusRuntimeException the last endpoint's error, if none responds
     */
    private <R> R call(Function<KVBlockingStub, R> rpc) {
        for (int tried = 1; ; tried++) {
            try {
                var channel = channels.get(current);
                var authInterceptor = MetadataUtils.newAttachHeadersInterceptor(authenticate(channel));
                return rpc.apply(KVGrpc.newBlockingStub(channel)
                        .withInterceptors(authInterceptor)
                        .withDeadlineAfter(flags.timeouts().request()));
            } catch (StatusRuntimeException e) {
                if (!isRetryable(e) || tried == channels.size()) throw e;
                current = (current + 1) % channels.size();
            }
        }
    }

    /** Returns the metadata with a new token; empty if the flags name no user. */
    private Metadata authenticate(ManagedChannel channel) {
        var metadata = new Metadata();
        if (flags.user().isEmpty()) return metadata;
        var request = AuthenticateRequest.newBuilder()
                .setName(flags.user().get())
                .setPassword(flags.password())
                .build();
        var auth = AuthGrpc.newBlockingStub(channel)
                .withDeadlineAfter(flags.timeouts().request());
        metadata.put(TOKEN, auth.authenticate(request).getToken());
        return metadata;
    }

    /** Returns whether a retry, later or at another endpoint, may succeed. */
    static boolean isRetryable(StatusRuntimeException failure) {
        var code = failure.getStatus().getCode();
        return code == Status.Code.UNAVAILABLE || code == Status.Code.DEADLINE_EXCEEDED;
    }

    @Override
    public void close() {
        channels.forEach(ManagedChannel::shutdownNow);
    }
}
