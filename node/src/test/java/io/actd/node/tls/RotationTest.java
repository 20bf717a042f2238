package io.actd.node.tls;

import static io.actd.grpc.TestServer.await;
import static io.actd.node.tls.WorkloadFiles.APP;
import static io.actd.node.tls.WorkloadFiles.MEMBER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import io.actd.grpc.client.Channels;
import io.actd.node.Actd;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchRequest;
import io.actd.testkit.Ports;
import io.actd.testkit.TestCa;
import io.grpc.ManagedChannel;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Three members and their clients have only SVIDs, which are replaced while they write. */
@Tag("slow")
@Timeout(180)
class RotationTest {
    private static final Duration VALIDITY = Duration.ofMinutes(5);
    private static final ByteString KEY = ByteString.copyFromUtf8("key");

    @TempDir
    Path dir;

    private final List<Actd> members = new CopyOnWriteArrayList<>();
    private final List<ManagedChannel> channels = new ArrayList<>();
    private final List<String> clientUrls = urls();
    private final ConcurrentLinkedQueue<String> failures = new ConcurrentLinkedQueue<>();
    private final AtomicInteger rounds = new AtomicInteger();

    @AfterEach
    void stop() {
        channels.forEach(ManagedChannel::shutdownNow);
        members.forEach(Actd::close);
    }

    @Test
    void certificatesAndCaAreReplaced_noCallFailsAndTheOldCaIsLockedOut() throws Exception {
        var old = new TestCa(dir, "old.crt");
        trust("old.crt");
        issueAll(old);
        old.issueSvid("stale", VALIDITY, APP);
        startCluster();
        var watch = WatchGrpc.newBlockingV2Stub(connect(0, "stale")).watch();
        var create = WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8("quiet"));
        watch.write(WatchRequest.newBuilder().setCreateRequest(create).build());
        watch.read();
        var writers = List.of(connect(0, "app"), connect(1, "app"), connect(2, "app"));

        try (var load = Executors.newSingleThreadScheduledExecutor()) {
            var _ = load.scheduleWithFixedDelay(() -> write(writers), 0, 5, TimeUnit.MILLISECONDS);
            issueAll(old);
            awaitWrites();
            var next = new TestCa(dir, "next.crt");
            trust("old.crt", "next.crt");
            issueAll(next);
            awaitWrites();
            trust("next.crt");

            assertThrows(StatusException.class, watch::read);
            awaitWrites();
        }

        assertEquals(List.of(), List.copyOf(failures));
        assertThrows(IOException.class, () -> connect(0, "stale"));
    }

    private void startCluster() throws Exception {
        var peers = urls();
        var cluster = "m0=%s,m1=%s,m2=%s".formatted(peers.toArray());
        var starts = new ArrayList<Callable<Boolean>>();
        for (int i = 0; i < peers.size(); i++) {
            var flags = new WorkloadFiles(dir).flags("m" + i, clientUrls.get(i), peers.get(i), cluster);
            starts.add(() -> members.add(Actd.start(flags)));
        }
        try (var pool = Executors.newCachedThreadPool()) {
            for (var started : pool.invokeAll(starts)) started.get();
        }
    }

    private static List<String> urls() {
        return Stream.generate(() -> "https://127.0.0.1:" + Ports.free())
                .limit(3)
                .toList();
    }

    private void issueAll(TestCa ca) {
        ca.issueSvid("peer", VALIDITY, MEMBER);
        ca.issueSvid("server", VALIDITY, MEMBER, "127.0.0.1");
        ca.issueSvid("app", VALIDITY, APP);
    }

    private void trust(String... authorities) throws IOException {
        var text = new StringBuilder();
        for (var file : authorities) text.append(Files.readString(dir.resolve(file)));
        var written = Files.writeString(dir.resolve("bundle.tmp"), text);
        Files.move(written, dir.resolve("bundle.crt"), StandardCopyOption.ATOMIC_MOVE);
    }

    private ManagedChannel connect(int member, String client) throws Exception {
        var tls = new WorkloadFiles(dir).client(client);
        var channel = Channels.connect(URI.create(clientUrls.get(member)), tls, VALIDITY.toNanos());
        channels.add(channel);
        return channel;
    }

    private void write(List<ManagedChannel> writers) {
        for (var channel : writers) {
            try {
                KVGrpc.newBlockingStub(channel)
                        .put(PutRequest.newBuilder().setKey(KEY).build());
            } catch (StatusRuntimeException e) {
                failures.add(e.getStatus().toString());
            }
        }
        rounds.incrementAndGet();
    }

    private void awaitWrites() throws InterruptedException {
        int goal = rounds.get() + 20;
        await("further writes", () -> rounds.get() >= goal);
    }
}
