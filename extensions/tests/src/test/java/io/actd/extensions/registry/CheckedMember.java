package io.actd.extensions.registry;

import static com.google.protobuf.ByteString.copyFromUtf8;

import io.actd.actors.member.MemberApi;
import io.actd.extensions.registry.client.LocalClient;
import io.actd.extensions.registry.client.Tenants;
import io.actd.node.config.NodeConfig;
import io.actd.node.server.Node;
import io.actd.node.server.StartupException;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.api.AuthEnableRequest;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthRoleAddRequest;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.AuthUserGrantRoleRequest;
import io.actd.protocol.api.AuthenticateRequest;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.mvcc.KeyValue;
import io.actd.testkit.Polling;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** A member in this JVM, with a client for the keys of health checks. */
final class CheckedMember implements AutoCloseable {
    private final Node node;
    private final ManagedChannel connection;
    private Channel channel;

    CheckedMember(Map<String, String> flags, Failpoints failpoints) throws StartupException {
        node = Node.start(NodeConfig.parse(flags), failpoints, (exit, reason) -> {});
        connection = NettyChannelBuilder.forAddress("127.0.0.1", url("").getPort())
                .usePlaintext()
                .build();
        channel = connection;
    }

    /** Enables authentication, and continues as root. */
    void enableAuth() {
        var auth = AuthGrpc.newBlockingStub(channel);
        auth.userAdd(
                AuthUserAddRequest.newBuilder().setName("root").setPassword("p").build());
        auth.roleAdd(AuthRoleAddRequest.newBuilder().setName("root").build());
        auth.userGrantRole(AuthUserGrantRoleRequest.newBuilder()
                .setUser("root")
                .setRole("root")
                .build());
        auth.authEnable(AuthEnableRequest.getDefaultInstance());
        var login = auth.authenticate(AuthenticateRequest.newBuilder()
                .setName("root")
                .setPassword("p")
                .build());
        var metadata = new Metadata();
        metadata.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), login.getToken());
        channel = ClientInterceptors.intercept(connection, MetadataUtils.newAttachHeadersInterceptor(metadata));
    }

    LocalClient local() {
        return new LocalClient(node.processor(), () -> new Tenants(List.of()));
    }

    MemberApi api() {
        return node.member();
    }

    Channel channel() {
        return channel;
    }

    /** Returns the revision. Single quotes in the value stand for double quotes. */
    long put(String key, String value, long lease) {
        var put = PutRequest.newBuilder()
                .setKey(copyFromUtf8(key))
                .setValue(copyFromUtf8(value.replace('\'', '"')))
                .setLease(lease);
        return KVGrpc.newBlockingStub(channel).put(put.build()).getHeader().getRevision();
    }

    /** Defines an HTTP check that one failure makes critical, and returns the revision. */
    long define(String id, long lease) {
        return put(
                "/health/checks/" + id, "{'type':'http','interval':'1s','timeout':'30s','failure_threshold':1}", lease);
    }

    /** Puts 1008 empty keys, which is 8 more than the limit of checks. Their ids begin with {@code a/}. */
    void putTooMany(String prefix) {
        for (int batch = 0; batch < 8; batch++) {
            var txn = TxnRequest.newBuilder();
            for (int i = 0; i < 126; i++) {
                var key = copyFromUtf8(prefix + "a/h" + batch + ":" + i);
                txn.addSuccessBuilder().setRequestPut(PutRequest.newBuilder().setKey(key));
            }
            KVGrpc.newBlockingStub(channel).txn(txn.build());
        }
    }

    void deletePrefix(String prefix) {
        var range = KeyRange.ofPrefix(copyFromUtf8(prefix));
        var delete = DeleteRangeRequest.newBuilder().setKey(range.key()).setRangeEnd(range.end());
        KVGrpc.newBlockingStub(channel).deleteRange(delete.build());
    }

    List<KeyValue> list(String prefix) {
        var range = KeyRange.ofPrefix(copyFromUtf8(prefix));
        var request = RangeRequest.newBuilder().setKey(range.key()).setRangeEnd(range.end());
        return KVGrpc.newBlockingStub(channel).range(request.build()).getKvsList();
    }

    /** Returns the values of the keys with this prefix. */
    List<String> values(String prefix) {
        return list(prefix).stream().map(kv -> kv.getValue().toStringUtf8()).toList();
    }

    void awaitStatus(String id, String status, String output) {
        var start = "{\"status\":\"" + status + "\",\"output\":\"" + output + "\",\"since\":";
        await(id + " to be " + start, () -> values("/health/status/" + id).stream()
                .anyMatch(value -> value.startsWith(start)));
    }

    void awaitPassing(String id) {
        awaitStatus(id, "passing", "HTTP status 200");
    }

    void awaitMetric(String regex) {
        await(regex, () -> {
            try (var metrics = url("/metrics").toURL().openStream()) {
                return new String(metrics.readAllBytes(), StandardCharsets.UTF_8)
                        .lines()
                        .anyMatch(line -> line.matches(regex));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    static void await(String what, BooleanSupplier condition) {
        Polling.await(what, Duration.ofMinutes(2), Duration.ofMillis(25), () -> Optional.of(condition.getAsBoolean())
                .filter(holds -> holds));
    }

    private URI url(String path) {
        return URI.create(node.clientUrls().getFirst() + path);
    }

    @Override
    public void close() {
        connection.shutdownNow();
        node.stop();
    }
}
