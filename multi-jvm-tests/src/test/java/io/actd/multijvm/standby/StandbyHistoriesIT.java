package io.actd.multijvm.standby;

import static io.actd.multijvm.client.EtcdClient.bytes;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.server.Members;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthRoleAddRequest;
import io.actd.protocol.api.AuthRoleDeleteRequest;
import io.actd.protocol.api.AuthRoleGrantPermissionRequest;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.AuthUserDeleteRequest;
import io.actd.protocol.api.AuthUserGrantRoleRequest;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseLeasesRequest;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.auth.Permission;
import io.actd.protocol.extension.StandbyState.Phase;
import io.actd.testkit.TestSize;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Random histories with kills on both sides, a takeover under load, and the way back by a snapshot. */
@Tag("slow")
class StandbyHistoriesIT extends StandbyTestBase {
    private static final long SEED = Long.getLong("faults.seed", System.nanoTime());
    private static final int SCALE = Integer.getInteger("faults.scale", 1);
    private static final int REQUESTS_PER_STEP = TestSize.of(100, 150);

    /** The pause of each writer after a request, which leaves CPU time for the members that start. */
    private static final Duration REQUEST_INTERVAL = Duration.ofMillis(TestSize.of(40, 10));

    private final AtomicLong requests = new AtomicLong();
    private final LongAccumulator acknowledged = new LongAccumulator(Math::max, 0);
    private volatile boolean nearsTakeover;

    /** The other tests of this package follow the latest release. */
    static List<ServerUnderTest> releases() {
        return TestSize.of(
                List.of(ServerUnderTest.ETCD_3_5),
                List.of(ServerUnderTest.ETCD_3_5, ServerUnderTest.ETCD_3_6, ServerUnderTest.ETCD));
    }

    @ParameterizedTest
    @MethodSource("releases")
    void randomHistoryWithKills_endsWithEqualContents(ServerUnderTest release) {
        System.err.println("-Dfaults.seed=" + SEED);
        var random = new Random(SEED);
        int rounds = SCALE * TestSize.of(1, 4);
        startSource(release, 3);
        try (var writers = Executors.newCachedThreadPool()) {
            try {
                for (var member : source.members()) {
                    var own = new Random(random.nextLong());
                    writers.execute(() -> write(member, own));
                }
                awaitRequests();
                compactAt(acknowledged.get() / 2);
                startStandby(3, "--standby-hash-interval=3s", "--snapshot-catchup-entries=50");
                for (int round = 0; round < rounds; round++) {
                    boolean killsBothLeaders = round == 0;
                    var victims = Stream.of(source, standby)
                            .map(side -> killsBothLeaders || random.nextBoolean()
                                    ? side.leader()
                                    : side.member(random.nextInt(3)))
                            .toList();
                    victims.forEach(ServerProcess::kill9);
                    awaitRequests();
                    compactAt(standby.leader().puts() - random.nextInt(3));
                    victims.forEach(ServerProcess::restart);
                }
                // The fence does not stop changes of users, and a short lease would expire only on the new cluster.
                nearsTakeover = true;
                awaitRequests();
                try (var client = source.leader().connect()) {
                    Await.pollSlowly("the short leases have expired", () -> Optional.of(client.call(
                                    LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance()))
                            .filter(all -> all.getLeasesList().stream().allMatch(lease -> lease.getID() <= 8)));
                }
                promoteDespiteClients(standby.follower());
            } finally {
                writers.shutdownNow();
            }
        }
        awaitEqualContents();
        assertTrue(awaitPhase(Phase.PROMOTED).getState().getPromotedRevision() >= acknowledged.get());
        source.members().forEach(ServerProcess::kill9);
        returnTo(release);
    }

    private void returnTo(ServerUnderTest release) {
        var actd = standby.leader();
        try (var client = actd.connect()) {
            for (long id : Contents.of(actd).leases().keySet()) {
                actd.callUntilDone(
                        LeaseGrpc.getLeaseRevokeMethod(),
                        LeaseRevokeRequest.newBuilder().setID(id).build(),
                        "not found");
            }
            putLeased(client, "written by actd", 1, 3600);
        }
        var etcd = configure(release, 1).getFirst();
        restore(snapshot(actd), etcd, "");
        source = Members.start(servers, List.of(etcd));
        awaitEqualContents();
        source.member(0).put("written by etcd", "");
    }

    private void awaitRequests() {
        Await.count("requests", requests.get() + REQUESTS_PER_STEP, requests::get);
    }

    private void compactAt(long revision) {
        source.leader()
                .callUntilDone(
                        KVGrpc.getCompactMethod(),
                        CompactionRequest.newBuilder().setRevision(revision).build(),
                        "compacted");
    }

    private void write(ServerProcess member, Random random) {
        try (var client = EtcdClient.connect(member.config().clientUrl(), Duration.ofSeconds(2))) {
            while (!Thread.currentThread().isInterrupted()) {
                try {
                    send(client, random);
                    requests.incrementAndGet();
                } catch (StatusRuntimeException e) {
                    // The member is down, or the request is invalid in this state.
                }
                Await.elapse(REQUEST_INTERVAL);
            }
        }
    }

    private void send(EtcdClient client, Random random) {
        long lease = 1 + random.nextInt(12);
        int kind = random.nextInt(20);
        if (kind < 3) {
            long ttl = lease > 8 ? 2 : 3600 + random.nextInt(100);
            if (!nearsTakeover || ttl > 2) {
                client.call(
                        LeaseGrpc.getLeaseGrantMethod(),
                        LeaseGrantRequest.newBuilder().setID(lease).setTTL(ttl).build());
            }
        } else if (kind == 3) {
            client.call(
                    LeaseGrpc.getLeaseRevokeMethod(),
                    LeaseRevokeRequest.newBuilder().setID(lease).build());
        } else if (kind == 4) {
            if (!nearsTakeover) changeUsers(client, random);
        } else {
            var txn = TxnRequest.newBuilder();
            for (int left = random.nextInt(4); left >= 0; left--) {
                var key = bytes("k" + random.nextInt(60));
                var op = txn.addSuccessBuilder();
                if (random.nextInt(4) > 0) {
                    var value = new byte[random.nextInt(random.nextInt(50) == 0 ? 200_000 : 50)];
                    random.nextBytes(value);
                    op.getRequestPutBuilder()
                            .setKey(key)
                            .setValue(ByteString.copyFrom(value))
                            .setLease(random.nextInt(4) == 0 ? lease : 0);
                } else {
                    op.getRequestDeleteRangeBuilder()
                            .setKey(key)
                            .setRangeEnd(random.nextInt(10) == 0 ? bytes("\0") : key.concat(bytes("5")));
                }
            }
            acknowledged.accumulate(
                    client.call(KVGrpc.getTxnMethod(), txn.build()).getHeader().getRevision());
        }
    }

    private static void changeUsers(EtcdClient client, Random random) {
        var name = "n" + random.nextInt(3);
        switch (random.nextInt(8)) {
            case 0, 1 ->
                client.call(
                        AuthGrpc.getUserAddMethod(),
                        AuthUserAddRequest.newBuilder()
                                .setName(name)
                                .setPassword("pw")
                                .build());
            case 2, 3 ->
                client.call(
                        AuthGrpc.getRoleAddMethod(),
                        AuthRoleAddRequest.newBuilder().setName(name).build());
            case 4 ->
                client.call(
                        AuthGrpc.getUserGrantRoleMethod(),
                        AuthUserGrantRoleRequest.newBuilder()
                                .setUser(name)
                                .setRole(name)
                                .build());
            case 5 ->
                client.call(
                        AuthGrpc.getUserDeleteMethod(),
                        AuthUserDeleteRequest.newBuilder().setName(name).build());
            case 6 ->
                client.call(
                        AuthGrpc.getRoleDeleteMethod(),
                        AuthRoleDeleteRequest.newBuilder().setRole(name).build());
            default ->
                client.call(
                        AuthGrpc.getRoleGrantPermissionMethod(),
                        AuthRoleGrantPermissionRequest.newBuilder()
                                .setName(name)
                                .setPerm(Permission.newBuilder().setKey(bytes("k" + random.nextInt(9))))
                                .build());
        }
    }
}
