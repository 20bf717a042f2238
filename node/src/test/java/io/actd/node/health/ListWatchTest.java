package io.actd.node.health;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.actd.extensions.registry.client.ListWatch;
import io.actd.extensions.registry.client.Tenants;
import io.actd.persistence.environment.Failpoints;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Ports;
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
    private static CheckedMember member;

    private record Delivery(ListWatch.Update update, CompletableFuture<Boolean> handled) {}

    private final BlockingQueue<Delivery> deliveries = new LinkedBlockingQueue<>();
    private CompletableFuture<Boolean> handled = new CompletableFuture<>();
    private KillSwitch updates;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        member = new CheckedMember(
                MemberFlags.of("m1", dir, "http://127.0.0.1:0", "http://127.0.0.1:" + Ports.free()), new Failpoints());
    }

    @AfterAll
    static void stop() {
        member.close();
    }

    @BeforeEach
    void follow() throws InterruptedException {
        member.deletePrefix("/a/");
        member.put("/a/listed", "", 0);
        updates = new ListWatch(member.local(), List.of(copyFromUtf8("/a/")), true, () -> false).start(update -> {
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
        for (int i = 0; i < 128; i++) member.put("/a/" + i, "", 0);
        for (int seen = 0; seen < 128; ) seen += nextIds().size();

        member.deletePrefix("/a/");
        assertEquals(128, nextIds().size());
        assertEquals(List.of("listed"), nextIds());

        member.put("/a/" + "x".repeat(1_000_000), "", 0);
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
        member.put("/a/watched", "", 0);
        assertEquals(List.of("watched"), nextIds());
        for (int i = 0; i < 20; i++) member.put("/a/large", "x".repeat(1_000_000), 0);
        member.deletePrefix("/a/");
        var compaction = CompactionRequest.newBuilder().setRevision(member.put("/a/last", "", 0));
        KVGrpc.newBlockingStub(member.channel()).compact(compaction.build());

        while (next() instanceof ListWatch.Changes queued)
            assertEquals(copyFromUtf8("large"), queued.changes().getLast().id());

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
}
