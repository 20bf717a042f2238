package io.actd.extensions.doctor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.node.Actd;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.StatusRequest;
import io.actd.protocol.extension.ClusterStatusRequest;
import io.actd.protocol.extension.ClusterStatusResponse;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.LeaseListRequest;
import io.actd.protocol.extension.MemberStatus;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** ClusterStatus and LeaseList on a follower, until it is the last member of three. */
@Tag("slow")
class ClusterStatusTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration INTERVAL = Duration.ofMillis(20);

    @TempDir
    Path dir;

    private final int[] ports = Ports.free(6);
    private final Map<String, Actd> members = new ConcurrentHashMap<>();
    private final List<ManagedChannel> channels = new ArrayList<>();

    @AfterEach
    void stop() {
        channels.forEach(ManagedChannel::shutdownNow);
        members.values().forEach(Actd::close);
    }

    private String url(int port) {
        return "http://127.0.0.1:" + ports[port];
    }

    private void startCluster() throws Exception {
        var cluster = "m0=" + url(3) + ",m1=" + url(4) + ",m2=" + url(5);
        var starts = new ArrayList<Future<?>>();
        try (var threads = Executors.newCachedThreadPool()) {
            for (int i = 0; i < 3; i++) {
                var name = "m" + i;
                var flags = MemberFlags.of(name, dir.resolve(name), url(i), url(3 + i), cluster);
                flags.put("service-prefix", "/apps/");
                flags.put("election-timeout", "3000");
                starts.add(threads.submit(() -> members.put(name, Actd.start(flags))));
                channels.add(NettyChannelBuilder.forAddress("127.0.0.1", ports[i])
                        .usePlaintext()
                        .build());
            }
        }
        for (var start : starts) start.get();
    }

    private static ClusterStatusResponse awaitStatus(
            ManagedChannel member, String what, Predicate<ClusterStatusResponse> condition) {
        return Polling.await(what, TIMEOUT, INTERVAL, () -> Optional.of(
                        ExtensionGrpc.newBlockingStub(member).clusterStatus(ClusterStatusRequest.getDefaultInstance()))
                .filter(condition));
    }

    private static long ttl(ManagedChannel member) {
        return ExtensionGrpc.newBlockingStub(member)
                .leaseList(LeaseListRequest.getDefaultInstance())
                .getLeases(0)
                .getTTL();
    }

    private static boolean isFollower(ManagedChannel member) {
        var status = awaitStatus(member, "a leader", now -> now.getLeader() != 0);
        return status.getLeader() != status.getHeader().getMemberId();
    }

    @Test
    void follower_reportsAllMembersWithAndWithoutAQuorum() throws Exception {
        startCluster();
        var follower = channels.stream()
                .filter(ClusterStatusTest::isFollower)
                .findFirst()
                .orElseThrow();
        LeaseGrpc.newBlockingStub(follower)
                .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build());
        KVGrpc.newBlockingStub(follower)
                .put(PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("a"))
                        .build());
        long applied = MaintenanceGrpc.newBlockingStub(follower)
                .status(StatusRequest.getDefaultInstance())
                .getRaftAppliedIndex();

        var healthy = awaitStatus(follower, "all have applied the put", now -> now.getMembersList().stream()
                .allMatch(each -> each.getAppliedIndex() >= applied));
        assertEquals(3, healthy.getMembersCount());
        for (var each : healthy.getMembersList()) {
            assertTrue(each.getReachable());
            assertEquals(ServerVersion.ACTD, each.getVersion());
        }
        assertEquals(1, healthy.getKeys());
        assertTrue(healthy.getDbSizeQuota() > 0);
        assertEquals("/apps/", healthy.getServicePrefix());
        assertTrue(Polling.await("the leader tells the TTL", TIMEOUT, INTERVAL, () -> Optional.of(ttl(follower))
                        .filter(ttl -> ttl > 0))
                > 500);

        var last = "m" + channels.indexOf(follower);
        for (var name : List.copyOf(members.keySet())) {
            if (!name.equals(last)) members.remove(name).close();
        }
        var alone = awaitStatus(
                follower,
                "the quorum is lost",
                now -> now.getLeader() == 0
                        && now.getMembersList().stream()
                                        .filter(MemberStatus::getReachable)
                                        .count()
                                == 1);
        for (var each : alone.getMembersList()) {
            assertEquals(each.getMember().getName().equals(last), each.getAppliedIndex() > 0);
        }
        assertEquals(-1, ttl(follower));
    }
}
