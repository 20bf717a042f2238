package io.actd.extensions.registry;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Lists;
import io.actd.extensions.SmallHeapMember;
import io.actd.extensions.registry.dns.Messages;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.TxnRequest;
import io.actd.testkit.ExternalMember;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import io.actd.testkit.Rotation;
import io.actd.testkit.TestSize;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.xbill.DNS.SimpleResolver;
import org.xbill.DNS.Type;

/**
 * Whatever clients put under the prefixes that a member follows, it keeps checking and publishing with 128 MiB of heap.
 */
@Tag("slow")
class SmallHeapTest {
    private static final String CHECKS = "/health/checks/";
    private static final String COREDNS = "/skydns/internal/actd/";
    private static final String LARGE = "x".repeat(1_400_000);

    /** Together they do not fit beside an idle member's objects. At full size, they are larger than the heap. */
    private static final int LARGE_VALUES = TestSize.of(72, 110);

    /** An instance, and a record of CoreDNS. */
    private static final String RECORD = "{'Addr':'10.0.0.1:80','host':'10.0.0.1','Metadata':'%s'}";

    private final int clientPort = Ports.free();
    private final int peerPort = Ports.free();
    private final int dnsPort = Ports.free();
    private final ManagedChannel channel = NettyChannelBuilder.forAddress("127.0.0.1", clientPort)
            .usePlaintext()
            .build();
    private ExternalMember member;
    private Path dir;
    private int services;

    @BeforeEach
    void start(@TempDir Path temporary) {
        dir = temporary;
        member = launch("-Xmx128m").awaitReady();
    }

    private ExternalMember launch(String maxHeap) {
        var flags = MemberFlags.of(
                "m1", dir.resolve("m1"), "http://127.0.0.1:" + clientPort, "http://127.0.0.1:" + peerPort);
        flags.put("health-check-networks", "127.0.0.0/8");
        flags.put("listen-dns-urls", "dns://127.0.0.1:" + dnsPort);
        flags.put("dns-coredns-prefix", "/skydns/");
        return SmallHeapMember.launch(maxHeap, flags, dir.resolve("log"));
    }

    @AfterEach
    void stop() {
        channel.shutdownNow();
        member.close();
    }

    static List<String> prefixes() {
        return Rotation.oneOf(List.of(CHECKS, "/health/status/", "/services/", COREDNS));
    }

    @ParameterizedTest
    @MethodSource("prefixes")
    void largestAndMostKeys_endNoMember(String prefix) {
        awaitNewServices();
        putMany(prefix + "a/".repeat(110), 2000, RECORD.formatted("")); // each label is a name in the zone
        putMany(prefix + "a/many:", TestSize.of(4000, 20_000), RECORD.formatted(""));
        // These find no room at first, so they are read again from the store.
        for (int i = 0; i < LARGE_VALUES; i++) put(List.of(largeKey(prefix, i)), RECORD.formatted(LARGE));
        restart();

        deletePrefix(prefix + "a/");
        awaitNewServices();
        awaitMetric("actd_health_checks{status=\"skipped\"} 0");

        for (int i = 0; i < TestSize.of(10, 110); i++) put(List.of(largeKey(prefix, 0)), RECORD.formatted(LARGE));
        for (int i = 0; i < 3; i++) put(List.of(largeKey(prefix, i) + LARGE), RECORD.formatted(""));
        restart();
        awaitNewServices();
    }

    /** Returns the key of a large value. It is long, because {@code ByteString.concat} copies only short keys. */
    private static String largeKey(String prefix, int number) {
        return prefix + ("b".repeat(50) + ".").repeat(3) + "b/large:" + number;
    }

    /** Each is a type and the name of its long field. At full size, each type has a member of its own. */
    static Stream<List<String>> checkTypes() {
        var all = List.of("'http','path'", "'grpc','service'");
        return TestSize.of(Stream.of(all), all.stream().map(List::of));
    }

    @ParameterizedTest
    @MethodSource("checkTypes")
    void mostChecksWaitForATlsHandshake_endNoMember(List<String> types) throws IOException {
        try (var silent = new ServerSocket(0, 2000, InetAddress.getLoopbackAddress())) {
            var name = ("a".repeat(49) + ".").repeat(5) + "a";
            var definition = "{'type':%s:'/%s','tls':true,'timeout':'20s','target':'127.0.0.1:%d'}";
            int checksPerType = 999 / types.size();
            for (var type : types) {
                putMany(
                        CHECKS + name + "/" + name + ":" + (types.indexOf(type) + 1),
                        checksPerType,
                        definition.formatted(type, "x".repeat(3900), silent.getLocalPort()));
            }

            var statuses = KeyRange.ofPrefix(copyFromUtf8("/health/status/"));
            var list = RangeRequest.newBuilder()
                    .setKey(statuses.key())
                    .setRangeEnd(statuses.end())
                    .build();
            await(
                    "all results",
                    () -> KVGrpc.newBlockingStub(channel).range(list).getKvsList().stream()
                                    .filter(status ->
                                            !status.getValue().toStringUtf8().contains("not probed"))
                                    .count()
                            == (long) checksPerType * types.size());
            awaitNewServices();
        }
    }

    @Test
    void startWithTooSmallAHeap_namesOneThatSuffices() throws IOException {
        for (int i = 0; i < 500; i++) put(List.of(i + "k".repeat(100_000)), "");
        member.kill9();
        member = launch("-Xmx64m");
        Polling.await(
                "the exit", Duration.ofMinutes(2), () -> Optional.of(member).filter(it -> !it.isAlive()));
        assertTrue(member.log().tail(5).contains("ACTD_JAVA_OPTS="), () -> member.log()
                .tail(5));
        member.close();
        var advice = Pattern.compile("ACTD_JAVA_OPTS=(-Xmx\\d+m)").matcher(Files.readString(dir.resolve("log")));
        member = launch(advice.results().findFirst().orElseThrow().group(1)).awaitReady();
    }

    private void restart() {
        assertAlive();
        member.kill9();
        member.relaunch();
        member.awaitReady();
        channel.resetConnectBackoff();
        awaitMetric("actd_health_checks{status=\"passing\"} " + services);
    }

    private void awaitMetric(String line) {
        await(line, () -> {
            try (var page = URI.create("http://127.0.0.1:" + clientPort + "/metrics")
                    .toURL()
                    .openStream()) {
                return new String(page.readAllBytes(), StandardCharsets.UTF_8).contains(line + "\n");
            }
        });
    }

    /** These keys pass through all four prefixes, behind all earlier changes. */
    private void awaitNewServices() {
        int number = ++services;
        put(List.of(CHECKS + "checked" + number + "/127.0.0.1:" + clientPort), "{'type':'tcp','interval':'1s'}");
        put(List.of(COREDNS + "plain" + number), RECORD.formatted(""));
        var resolver = new SimpleResolver(new InetSocketAddress("127.0.0.1", dnsPort));
        for (var service : List.of("checked", "plain")) {
            var query = Messages.question(service + number + ".actd.internal", Type.A);
            await(service + number, () -> !Messages.answers(resolver.send(query))
                    .isEmpty());
        }
    }

    private void putMany(String prefix, int count, String value) {
        var keys = IntStream.rangeClosed(1, count).mapToObj(i -> prefix + i).toList();
        Lists.partition(keys, 128).forEach(batch -> put(batch, value));
    }

    private void put(List<String> keys, String value) {
        var txn = TxnRequest.newBuilder();
        for (var key : keys) {
            txn.addSuccessBuilder()
                    .getRequestPutBuilder()
                    .setKey(copyFromUtf8(key))
                    .setValue(copyFromUtf8(value.replace('\'', '"')));
        }
        await("a put", () -> KVGrpc.newBlockingStub(channel).txn(txn.build()).getSucceeded());
    }

    private void deletePrefix(String prefix) {
        var range = KeyRange.ofPrefix(copyFromUtf8(prefix));
        var delete = DeleteRangeRequest.newBuilder().setKey(range.key()).setRangeEnd(range.end());
        await("a delete", () -> KVGrpc.newBlockingStub(channel)
                .deleteRange(delete.build())
                .hasHeader());
    }

    /** A member under load may reject or drop a request. */
    private void await(String what, Callable<Boolean> condition) {
        Polling.await(what, Duration.ofMinutes(5), Duration.ofMillis(250), () -> {
            assertAlive();
            try {
                return Optional.of(condition.call()).filter(holds -> holds);
            } catch (Exception rejected) {
                return Optional.empty();
            }
        });
    }

    private void assertAlive() {
        assertTrue(member.isAlive(), () -> member.log().tail(5));
    }
}
