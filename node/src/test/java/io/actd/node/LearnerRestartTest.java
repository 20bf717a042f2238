package io.actd.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.node.server.StartupException;
import io.actd.protocol.api.ClusterGrpc;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.MemberAddRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Restarts a learner with other flags or another disk. The only voter leads throughout, so it remembers what the
 * learner has acknowledged.
 */
@Tag("slow")
@Timeout(300)
class LearnerRestartTest {
    private static final String FREE = "http://127.0.0.1:0";
    private static final ByteString KEY = ByteString.copyFromUtf8("k");

    @TempDir
    Path dir;

    private final List<Actd> started = new ArrayList<>();
    private final List<ManagedChannel> channels = new ArrayList<>();
    private ManagedChannel voter;
    private Map<String, String> flags;
    private Actd learner;

    @BeforeEach
    void startVoterAndLearner() throws StartupException {
        var ports = Ports.free(2);
        var first = "http://127.0.0.1:" + ports[0];
        var second = "http://127.0.0.1:" + ports[1];
        voter = connect(start(MemberFlags.of("voter", dir.resolve("voter"), FREE, first)));
        ClusterGrpc.newBlockingStub(voter)
                .memberAdd(MemberAddRequest.newBuilder()
                        .addPeerURLs(second)
                        .setIsLearner(true)
                        .build());
        var cluster = "voter=" + first + ",learner=" + second;
        flags = MemberFlags.of("learner", dir.resolve("learner"), FREE, second, cluster);
        flags.put("initial-cluster-state", "existing");
        learner = start(flags);
    }

    @AfterEach
    void stop() {
        channels.forEach(ManagedChannel::shutdownNow);
        started.reversed().forEach(Actd::close);
    }

    @Test
    void linearizableRead_isServedOnlyWithItsFlag() throws Exception { // spec M-14
        var read = RangeRequest.newBuilder().setKey(KEY).build();
        var rejected =
                assertThrows(StatusRuntimeException.class, () -> kv(learner).range(read));
        assertEquals(
                "etcdserver: rpc not supported for learner",
                rejected.getStatus().getDescription());

        learner.close();
        flags.put("learner-linearizable-reads", "true");
        var reader = kv(start(flags));
        long revision = put();
        assertEquals(revision, reader.range(read).getKvs(0).getModRevision());
        var write = PutRequest.newBuilder().setKey(KEY).build();
        assertEquals(
                rejected.getMessage(),
                assertThrows(StatusRuntimeException.class, () -> reader.put(write))
                        .getMessage());
    }

    @Test
    void diskIsRolledBackOrLost_isReplacedOnlyIfTheFlagAllowsIt() throws Exception {
        learner.close();
        copy(dir.resolve("learner"), dir.resolve("image"));
        try (var later = start(flags)) {
            awaitRevision(later, put());
            awaitRevision(later, put());
        }
        Files.move(dir.resolve("learner"), dir.resolve("newest"));
        Files.move(dir.resolve("image"), dir.resolve("learner"));

        flags.put("replace-lost-disks", "false");
        var rolledBack =
                assertThrows(StartupException.class, () -> start(flags)).getMessage();
        assertTrue(rolledBack.contains("this disk was rolled back to an earlier state"), rolledBack);
        assertTrue(rolledBack.contains("move " + dir.resolve("learner") + " aside"), rolledBack);

        Files.move(dir.resolve("learner"), dir.resolve("aside"));
        var lost = assertThrows(StartupException.class, () -> start(flags)).getMessage();
        assertTrue(lost.contains("has already been bootstrapped"), lost);
        assertTrue(lost.contains("member add learner --peer-urls=" + flags.get("listen-peer-urls")), lost);

        flags.remove("replace-lost-disks");
        awaitRevision(start(flags), put());
    }

    private Actd start(Map<String, String> memberFlags) throws StartupException {
        started.add(Actd.start(memberFlags));
        return started.getLast();
    }

    private ManagedChannel connect(Actd member) {
        var address = URI.create(member.clientUrls().getFirst()).getAuthority();
        channels.add(NettyChannelBuilder.forTarget(address).usePlaintext().build());
        return channels.getLast();
    }

    private KVGrpc.KVBlockingStub kv(Actd member) {
        return KVGrpc.newBlockingStub(connect(member));
    }

    /** Returns the new revision. */
    private long put() {
        var put = PutRequest.newBuilder().setKey(KEY).build();
        return KVGrpc.newBlockingStub(voter).put(put).getHeader().getRevision();
    }

    private void awaitRevision(Actd member, long revision) {
        var kv = kv(member);
        var read = RangeRequest.newBuilder().setKey(KEY).setSerializable(true).build();
        Polling.await("revision " + revision, Duration.ofMinutes(1), () -> Optional.of(kv.range(read))
                .filter(response -> response.getHeader().getRevision() >= revision));
    }

    private static void copy(Path from, Path to) throws IOException {
        try (var paths = Files.walk(from)) {
            for (var path : paths.toList()) Files.copy(path, to.resolve(from.relativize(path)));
        }
    }
}
