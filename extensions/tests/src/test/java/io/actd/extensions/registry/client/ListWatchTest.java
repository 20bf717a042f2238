package io.actd.extensions.registry.client;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.actd.grpc.TestServer;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.PutRequest;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.stream.KillSwitch;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A handler that takes one update at a time from a real member. */
class ListWatchTest {
    private static TestServer member;

    private record Delivery(ListWatch.Update update, CompletableFuture<Boolean> handled) {}

    private final BlockingQueue<Delivery> deliveries = new LinkedBlockingQueue<>();
    private CompletableFuture<Boolean> handled = new CompletableFuture<>();
    private KillSwitch updates;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        member = TestServer.start(dir);
    }

    @AfterAll
    static void stop() throws Exception {
        member.close();
    }

    @BeforeEach
    void follow() throws InterruptedException {
        deleteAll();
        put("/a/listed", "");
        var client = new LocalClient(member.processor(), () -> new Tenants(List.of()));
        updates = new ListWatch(client, List.of(copyFromUtf8("/a/")), true, () -> false).start(update -> {
            var delivery = new Delivery(update, new CompletableFuture<>());
            deliveries.add(delivery);
            return delivery.handled();
        });
        assertEquals(new ListWatch.ListStarted(new Tenants(List.of())), next());
        assertListed("listed");
    }

    @AfterEach
    void unfollow() {
        updates.shutdown();
    }

    @Test
    void largeRevisionOrKey_arrivesInBoundedParts() throws InterruptedException {
        for (int i = 0; i < 128; i++) put("/a/" + i, "");
        for (int seen = 0; seen < 128; ) seen += nextIds().size();

        deleteAll();
        assertEquals(128, nextIds().size());
        assertEquals(List.of("listed"), nextIds());

        put("/a/" + "x".repeat(1_000_000), "");
        assertEquals(List.of("x".repeat(513)), nextIds());
    }

    @Test
    void handlerFails_getsAnotherList() throws InterruptedException {
        handled.completeExceptionally(new IllegalStateException("expected"));

        assertEquals(new ListWatch.ListStarted(new Tenants(List.of())), next());
        assertListed("listed");
    }

    /** If the changes were queued for the handler, the compaction would not affect it. */
    @Test
    void handlerLagsBehindACompaction_getsAnotherList() throws InterruptedException {
        put("/a/watched", "");
        assertEquals(List.of("watched"), nextIds());
        for (int i = 0; i < 20; i++) put("/a/large", "x".repeat(1_000_000));
        deleteAll();
        var compaction = CompactionRequest.newBuilder().setRevision(put("/a/last", ""));
        KVGrpc.newBlockingStub(member.channel()).compact(compaction.build());

        while (next() instanceof ListWatch.Changes queued) {
            assertEquals(copyFromUtf8("large"), queued.changes().getLast().id());
        }

        assertListed("last");
    }

    private void assertListed(String id) throws InterruptedException {
        assertEquals(List.of(id), nextIds());
        assertEquals(new ListWatch.ListEnded(), next());
    }

    private List<String> nextIds() throws InterruptedException {
        return assertInstanceOf(ListWatch.Changes.class, next()).changes().stream()
                .map(change -> change.id().toStringUtf8())
                .toList();
    }

    private ListWatch.Update next() throws InterruptedException {
        handled.complete(true);
        var delivery = Objects.requireNonNull(deliveries.poll(30, TimeUnit.SECONDS), "no update");
        handled = delivery.handled();
        return delivery.update();
    }

    private static long put(String key, String value) {
        var put = PutRequest.newBuilder().setKey(copyFromUtf8(key)).setValue(copyFromUtf8(value));
        return KVGrpc.newBlockingStub(member.channel())
                .put(put.build())
                .getHeader()
                .getRevision();
    }

    private static void deleteAll() {
        var delete = DeleteRangeRequest.newBuilder().setKey(copyFromUtf8("/a/")).setRangeEnd(copyFromUtf8("/a0"));
        KVGrpc.newBlockingStub(member.channel()).deleteRange(delete.build());
    }
}
