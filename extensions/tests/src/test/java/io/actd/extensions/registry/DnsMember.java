package io.actd.extensions.registry;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.actd.extensions.registry.dns.Messages.answers;
import static io.actd.extensions.registry.dns.Messages.question;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.actd.actors.member.MemberApi;
import io.actd.extensions.quota.QuotaTable;
import io.actd.extensions.registry.client.LocalClient;
import io.actd.extensions.registry.client.Tenants;
import io.actd.node.config.NodeConfig;
import io.actd.node.server.Node;
import io.actd.node.server.StartupException;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.statemachine.CommandPayload;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.Message;
import org.xbill.DNS.SimpleResolver;
import org.xbill.DNS.Type;

/** A member in this JVM that serves DNS, with a client for it. */
final class DnsMember implements AutoCloseable {
    final InetSocketAddress address = new InetSocketAddress("127.0.0.1", Ports.free());

    private final NodeConfig config;
    private volatile @Nullable Node node;

    DnsMember(Map<String, String> flags) {
        flags.put("listen-dns-urls", "dns://127.0.0.1:" + address.getPort());
        this.config = NodeConfig.parse(flags);
    }

    static String freeUrl() {
        return "http://127.0.0.1:" + Ports.free();
    }

    static void await(String description, BooleanSupplier condition) {
        Polling.await(description, Duration.ofSeconds(60), () -> Optional.of(condition.getAsBoolean())
                .filter(holds -> holds));
    }

    /** Completes when the member has joined its cluster. */
    CompletableFuture<Void> start() {
        return CompletableFuture.runAsync(
                () -> {
                    try {
                        node = Node.start(config, new Failpoints(), (exit, reason) -> {});
                    } catch (StartupException e) {
                        throw new IllegalStateException(e);
                    }
                },
                task -> new Thread(task).start());
    }

    LocalClient local() {
        var running = Objects.requireNonNull(node);
        return new LocalClient(
                running.processor(),
                () -> new Tenants(
                        QuotaTable.of(running.member().state().current()).prefixes()));
    }

    MemberApi api() {
        return Objects.requireNonNull(node).member();
    }

    String metrics() {
        var url = URI.create(Objects.requireNonNull(node).clientUrls().getFirst() + "/metrics");
        try (var page = url.toURL().openStream()) {
            return new String(page.readAllBytes(), UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Registers an instance under the default prefix. */
    void register(String service, String address) {
        put("/services/" + service + "/" + address, "{\"Op\":0,\"Addr\":\"" + address + "\",\"Metadata\":null}", 0);
    }

    void put(String key, String value, long lease) {
        var put = PutRequest.newBuilder().setKey(copyFromUtf8(key)).setValue(copyFromUtf8(value));
        apply(InternalRaftRequest.newBuilder().setPut(put.setLease(lease)));
    }

    void deletePrefix(String prefix) {
        var range = KeyRange.ofPrefix(copyFromUtf8(prefix));
        var delete = DeleteRangeRequest.newBuilder().setKey(range.key()).setRangeEnd(range.end());
        apply(InternalRaftRequest.newBuilder().setDeleteRange(delete));
    }

    void apply(InternalRaftRequest.Builder request) {
        var outcome = new CompletableFuture<Outcome>();
        request.setHeader(CommandPayload.internalHeader(api().nextRequestId()));
        api().propose(CommandPayload.of(request.build()), outcome::complete);
        assertInstanceOf(Outcome.Success.class, outcome.join());
    }

    /** Asks over UDP, and over TCP if the answer is truncated. */
    Message query(String name, int type) {
        return query(address, name, type);
    }

    static Message query(InetSocketAddress address, String name, int type) {
        try {
            return new SimpleResolver(address).send(question(name, type));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Waits until the A records of a name are these, in any order. The port may still be closed. */
    void awaitAddresses(String name, String... addresses) {
        await(name + " has the addresses " + List.of(addresses), () -> {
            try {
                return answers(query(name, Type.A)).equals(List.of(addresses));
            } catch (UncheckedIOException notOpen) {
                return false;
            }
        });
    }

    @Override
    public void close() {
        var running = node;
        if (running != null) running.stop();
    }
}
