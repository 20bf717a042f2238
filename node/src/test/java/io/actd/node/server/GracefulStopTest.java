package io.actd.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.node.config.NodeConfig;
import io.actd.persistence.environment.Failpoints;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The order in which a member stops. */
@Timeout(120)
@Tag("slow")
class GracefulStopTest {
    private static final String PUT = "{\"key\":\"aw==\"}";

    private final List<Integer> metricsPorts = List.of(Ports.free(), Ports.free());

    /** With two voters, the write also shows that Raft still runs on the stopping member. */
    @Test
    void leaderWithOpenCall_isNotReadyAndTransfersLeadershipBeforeTheCallFinishes(@TempDir Path dir) throws Exception {
        var nodes = startCluster(dir);
        try {
            var leader = Polling.await("a leader", Duration.ofMinutes(1), () -> nodes.stream()
                    .filter(Node::isLeader)
                    .findAny());
            var follower = nodes.get(1 - nodes.indexOf(leader));
            try (var call = new Socket(
                    "127.0.0.1", URI.create(leader.clientUrls().getFirst()).getPort())) {
                send(
                        call,
                        "POST /v3/kv/put HTTP/1.1\r\nHost: localhost\r\nExpect: 100-continue\r\nContent-Length: "
                                + PUT.length() + "\r\n\r\n");
                assertEquals("HTTP/1.1 100", text(call.getInputStream().readNBytes(12)));

                var stopped = CompletableFuture.runAsync(leader::stop);
                Polling.await("the transfer", Duration.ofMinutes(1), () -> Optional.of(follower)
                        .filter(Node::isLeader));
                try (var probe = new Socket("127.0.0.1", metricsPorts.get(nodes.indexOf(leader)))) {
                    send(probe, "GET /readyz HTTP/1.0\r\n\r\n");
                    assertEquals("HTTP/1.1 503", text(probe.getInputStream().readNBytes(12)));
                }
                send(call, PUT);
                var response = text(call.getInputStream().readAllBytes());
                assertTrue(response.contains("\"revision\":\"2\""), response);
                stopped.get();
            }
        } finally {
            nodes.forEach(Node::stop);
        }
    }

    private List<Node> startCluster(Path dir) throws Exception {
        var peers = List.of("http://127.0.0.1:" + Ports.free(), "http://127.0.0.1:" + Ports.free());
        var starts = new ArrayList<Future<Node>>();
        try (var threads = Executors.newCachedThreadPool()) {
            for (int i = 0; i < peers.size(); i++) {
                var flags = MemberFlags.of(
                        "m" + i,
                        dir.resolve("m" + i),
                        "http://127.0.0.1:0",
                        peers.get(i),
                        "m0=" + peers.get(0) + ",m1=" + peers.get(1));
                flags.put("election-timeout", "3000"); // the transfer must finish within it
                flags.put("listen-metrics-urls", "http://127.0.0.1:" + metricsPorts.get(i));
                starts.add(threads.submit(
                        () -> Node.start(NodeConfig.parse(flags), new Failpoints(), (exit, reason) -> {})));
            }
        }
        return List.of(starts.get(0).get(), starts.get(1).get());
    }

    private static void send(Socket socket, String text) throws IOException {
        socket.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.US_ASCII);
    }
}
