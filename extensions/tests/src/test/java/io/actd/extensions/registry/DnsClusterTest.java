package io.actd.extensions.registry;

import static io.actd.extensions.registry.DnsMember.await;
import static io.actd.extensions.registry.DnsMember.freeUrl;
import static io.actd.extensions.registry.dns.Messages.answers;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.testkit.MemberFlags;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.xbill.DNS.Type;

/** DNS on members that have no leader, or lag behind it. */
class DnsClusterTest {
    private static final String WEB = "web.actd.internal";

    private final List<DnsMember> members = new ArrayList<>();

    private void configure(int size, Path dir) {
        var peers = IntStream.range(0, size).mapToObj(i -> freeUrl()).toList();
        var cluster =
                IntStream.range(0, size).mapToObj(i -> i + "=" + peers.get(i)).collect(Collectors.joining(","));
        for (int i = 0; i < size; i++) {
            var flags = MemberFlags.of("" + i, dir.resolve("m" + i), freeUrl(), peers.get(i), cluster);
            flags.put("heartbeat-interval", "50");
            flags.put("election-timeout", "500");
            flags.put("snapshot-count", "10");
            flags.put("snapshot-catchup-entries", "1");
            members.add(new DnsMember(flags));
        }
    }

    @AfterEach
    void stop() {
        members.forEach(DnsMember::close);
    }

    @Test
    @Tag("slow")
    void memberWithoutALeader_answersAlsoAfterARestart(@TempDir Path dir) {
        configure(2, dir);
        var first = members.getFirst();
        members.stream().map(DnsMember::start).toList().forEach(CompletableFuture::join);
        first.register("web", "10.0.0.7:80");
        first.awaitAddresses(WEB, "10.0.0.7");

        members.getLast().close();
        await("no leader", () -> !first.api().status().hasLeader());
        assertEquals(List.of("10.0.0.7"), answers(first.query(WEB, Type.A)));

        first.close();
        var restart = first.start();
        try {
            first.awaitAddresses(WEB, "10.0.0.7");
        } finally {
            members.getLast().start().join();
            restart.join();
        }
    }

    @Test
    @Tag("slow")
    void snapshotWithCompactedHistory_isPublished(@TempDir Path dir) throws IOException {
        configure(3, dir);
        var writer = members.getFirst();
        var lagging = members.getLast();
        members.stream().map(DnsMember::start).toList().forEach(CompletableFuture::join);
        lagging.close();
        Files.move(dir.resolve("m2"), dir.resolve("lost"));

        writer.register("web", "10.0.0.8:80");
        for (int i = 0; i < 30; i++) {
            writer.put("other", "x".repeat(100_000), 0);
            for (var member : members.subList(0, 2)) {
                var flushed = new CompletableFuture<Boolean>();
                member.api().afterFlush().thenRun(() -> flushed.complete(true));
                flushed.join(); // the log is compacted up to the last flush
            }
        }
        long revision = writer.api().state().store().revision();
        writer.apply(InternalRaftRequest.newBuilder()
                .setCompaction(CompactionRequest.newBuilder().setRevision(revision)));

        lagging.start().join(); // an empty member gets a snapshot

        lagging.awaitAddresses(WEB, "10.0.0.8");
        await("a snapshot", () -> lagging.metrics().contains("etcd_network_snapshot_receive_success{"));
        writer.register("web", "10.0.0.9:80");
        lagging.awaitAddresses(WEB, "10.0.0.8", "10.0.0.9");
    }
}
