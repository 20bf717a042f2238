package io.actd.node.tracing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.node.Actd;
import io.actd.node.tracing.Collector.Received;
import io.actd.testkit.Ports;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TracingTest {
    private static final String FREE = "http://127.0.0.1:0";
    private static final String TRACE = "0af7651916cd43dd8448eb211c80319c";
    private static final String PARENT = "b7ad6b7169203331";
    private static final int SPANS_PER_PUT = 6;

    /** The queue and one batch of OpenTelemetry's {@code BatchSpanProcessor}. */
    private static final int BUFFERED_SPANS = 2_048 + 512;

    @TempDir
    Path dir;

    private Actd member(String collector, int perMillion) throws Exception {
        return Actd.start(Map.of(
                "data-dir",
                dir.resolve("m").toString(),
                "listen-client-urls",
                FREE,
                "advertise-client-urls",
                FREE,
                "listen-peer-urls",
                FREE,
                "enable-distributed-tracing",
                "true",
                "distributed-tracing-address",
                collector,
                "distributed-tracing-sampling-rate",
                "" + perMillion));
    }

    private static void put(Client client) throws Exception {
        client.getKVClient().put(bytes("k"), bytes("v")).get(60, TimeUnit.SECONDS);
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }

    @Test
    void clientIsTraced_putHasASpanAndOneForEachStage() throws Exception {
        try (var collector = new Collector();
                var member = member(collector.address(), 0);
                var untraced = Client.builder()
                        .endpoints(member.clientUrls().getFirst())
                        .build();
                var traced = Client.builder()
                        .endpoints(member.clientUrls().getFirst())
                        .header("traceparent", "00-" + TRACE + "-" + PARENT + "-01")
                        .build()) {
            put(untraced);
            put(traced);
            var spans = new ArrayList<Received>();
            while (spans.size() < SPANS_PER_PUT) {
                var span = collector.spans.poll(60, TimeUnit.SECONDS);
                assertTrue(span != null, "only " + spans);
                assertEquals(TRACE, span.trace());
                spans.add(span);
            }
            var call = spans.stream()
                    .filter(span -> span.parent().equals(PARENT))
                    .findFirst()
                    .orElseThrow();
            assertEquals("etcdserverpb.KV/Put", call.name());
            var stages = spans.stream()
                    .filter(span -> span.parent().equals(call.id()))
                    .toList();
            assertEquals(
                    List.of("proposed", "persisted", "committed", "applied", "responded"),
                    stages.stream().map(Received::name).toList());
            long at = call.startNanos();
            for (var stage : stages) {
                assertEquals(at, stage.startNanos());
                at = stage.ended();
            }
            assertEquals(call.ended(), at);
        }
    }

    @Test
    void collectorRefusesConnections_callsSucceed() throws Exception {
        try (var member = member("127.0.0.1:" + Ports.free(), 1_000_000);
                var client = Client.builder()
                        .endpoints(member.clientUrls().getFirst())
                        .build()) {
            putConcurrently(client, 500);
        }
    }

    @Test
    @Tag("slow")
    void collectorDoesNotRespond_callsDoNotWait() throws Exception {
        int puts = 1_000;
        try (var collector = new Collector();
                var member = member(collector.address(), 1_000_000);
                var client = Client.builder()
                        .endpoints(member.clientUrls().getFirst())
                        .build()) {
            collector.stopResponding();
            put(client);
            assertNotNull(collector.spans.poll(60, TimeUnit.SECONDS), "no export is waiting");

            putConcurrently(client, puts);

            // Had the calls waited for room in the queue, no more than its capacity would be outstanding.
            int outstanding = puts * SPANS_PER_PUT - collector.spans.size();
            assertTrue(outstanding > BUFFERED_SPANS, outstanding + " spans are outstanding");
        }
    }

    private static void putConcurrently(Client client, int count) throws Exception {
        var puts = Stream.generate(() -> client.getKVClient().put(bytes("k"), bytes("v")))
                .limit(count)
                .toArray(CompletableFuture[]::new);
        CompletableFuture.allOf(puts).get(60, TimeUnit.SECONDS);
    }
}
