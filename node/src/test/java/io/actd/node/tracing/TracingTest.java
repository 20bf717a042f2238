package io.actd.node.tracing;

import static org.junit.jupiter.api.Assertions.assertEquals;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TracingTest {
    private static final String FREE = "http://127.0.0.1:0";
    private static final String TRACE = "0af7651916cd43dd8448eb211c80319c";
    private static final String PARENT = "b7ad6b7169203331";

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
        client.getKVClient().put(bytes("k"), bytes("v")).get(10, TimeUnit.SECONDS);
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
            while (spans.size() < 6) {
                var span = collector.spans.poll(20, TimeUnit.SECONDS);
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
    void collectorIsDown_callsDoNotWait() throws Exception {
        int port = Ports.free();
        try (var member = member("127.0.0.1:" + port, 1_000_000);
                var client = Client.builder()
                        .endpoints(member.clientUrls().getFirst())
                        .build()) {
            // More spans than the queue holds.
            var puts = Stream.generate(() -> client.getKVClient().put(bytes("k"), bytes("v")))
                    .limit(500)
                    .toArray(CompletableFuture[]::new);
            CompletableFuture.allOf(puts).get(60, TimeUnit.SECONDS);
        }
    }
}
