package io.actd.node.aot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.node.config.NodeConfig;
import io.actd.node.server.HostProcess;
import io.actd.node.server.Node;
import io.actd.node.server.NodeExit;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Member 2 of three restarts with a warm-up that does not end by itself. */
@Tag("slow")
class WarmUpTest {
    private final List<String> peers = List.of(freeUrl(), freeUrl(), freeUrl());
    private final String metrics = freeUrl();
    private final Map<Integer, Runnable> stops = new ConcurrentHashMap<>();
    private final CompletableFuture<Exception> warmUpEnd = new CompletableFuture<>();

    @TempDir
    private Path dir;

    private static String freeUrl() {
        return "http://127.0.0.1:" + Ports.free();
    }

    @BeforeEach
    void startClusterAndStopOneMember() throws Exception {
        for (var started : List.of(start(0), start(1), start(2))) started.get(1, TimeUnit.MINUTES);
        stops.remove(2).run();
    }

    @AfterEach
    void stopAll() {
        stops.values().forEach(Runnable::run);
    }

    @Test
    void otherMemberStops_warmUpEndsAndLeavesNoTrace() throws Exception {
        var restart = start(2);
        await("the workload has written", () -> restart.isDone() || scratchBytes() > 2 << 20);
        assertFalse(restart.isDone(), warmUpEnd::toString);
        assertTrue(get("/readyz").body().contains("the member is warming up"));
        assertEquals(200, get("/livez").statusCode());

        stops.remove(0).run();
        var node = restart.get(1, TimeUnit.MINUTES);
        await("the scratch files are gone", () -> !Files.exists(scratch()));
        assertEquals(1, node.member().state().store().revision());
        assertTrue(get("/metrics").body().contains("\netcd_mvcc_put_total 0"));
    }

    @Test
    void stoppedWhileWarmingUp_removesTheScratchFiles() {
        start(2);
        await("the warm-up has begun", () -> Files.exists(scratch()));
        stops.remove(2).run();
        assertTrue(warmUpEnd.isDone());
        assertFalse(Files.exists(scratch()));
    }

    @Test
    void scratchMembersCannotStart_memberServes() throws Exception {
        var moved = dir.resolve("too-long-for-the-path-of-a-socket".repeat(4));
        Files.move(dir.resolve("m2"), moved);
        start(2, moved).get(1, TimeUnit.MINUTES);
        assertInstanceOf(IOException.class, warmUpEnd.getNow(null));
        assertFalse(Files.exists(moved.resolve("warm-up")));
    }

    @Test
    void crashHasLeftScratchFiles_nextStartRemovesThem() throws Exception {
        Files.createDirectories(scratch().resolve("1"));
        stops.remove(0).run();
        start(2).get(1, TimeUnit.MINUTES);
        assertFalse(warmUpEnd.isDone());
        assertFalse(Files.exists(scratch()));
    }

    private Future<Node> start(int number) {
        return start(number, dir.resolve("m" + number));
    }

    private Future<Node> start(int number, Path dataDir) {
        var flags = MemberFlags.of("m" + number, dataDir, "http://127.0.0.1:0", peers.get(number));
        flags.put("initial-cluster", "m0=%s,m1=%s,m2=%s".formatted(peers.toArray()));
        flags.put("election-timeout", "2000");
        flags.put("warm-up-duration", "1h");
        if (number == 2) flags.put("listen-metrics-urls", metrics);
        var host = new HostProcess() {
            @Override
            public void beforeServing(Runnable stop) {
                stops.put(number, stop);
            }

            @Override
            public void warmUp(NodeConfig config, MemoryBudgets memory) throws IOException, InterruptedException {
                try {
                    WarmUp.run(config, memory, this);
                } catch (IOException | InterruptedException | RuntimeException e) {
                    warmUpEnd.complete(e);
                    throw e;
                }
            }

            @Override
            public void onExit(NodeExit exit, String reason) {}
        };
        var start = new FutureTask<>(() -> Node.start(NodeConfig.parse(flags), new Failpoints(), host));
        Thread.ofPlatform().daemon().start(start);
        return start;
    }

    private Path scratch() {
        return dir.resolve("m2/warm-up");
    }

    /** Returns the size of a scratch member's store. */
    private long scratchBytes() {
        try (var files = Files.walk(scratch().resolve("1/member/snap"))) {
            return files.mapToLong(file -> file.toFile().length()).sum();
        } catch (IOException | UncheckedIOException missing) {
            return 0;
        }
    }

    private static void await(String what, BooleanSupplier condition) {
        Polling.await(what, Duration.ofMinutes(1), () -> Optional.of(true).filter(any -> condition.getAsBoolean()));
    }

    private HttpResponse<String> get(String path) throws IOException, InterruptedException {
        try (var http = HttpClient.newHttpClient()) {
            return http.send(
                    HttpRequest.newBuilder(URI.create(metrics + path)).build(), HttpResponse.BodyHandlers.ofString());
        }
    }
}
