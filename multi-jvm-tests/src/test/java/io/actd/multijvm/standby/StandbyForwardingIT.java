package io.actd.multijvm.standby;

import static io.actd.multijvm.client.EtcdClient.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.Certificates;
import io.actd.multijvm.client.DuplexStream;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.extension.StandbyChangeRequest.Action;
import io.actd.protocol.lock.LockGrpc;
import io.actd.protocol.lock.LockRequest;
import io.actd.testkit.TcpProxy;
import io.grpc.CallOptions;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/** One standby with {@code --standby-forward-writes}, up to the takeover after its clients have moved. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("slow")
class StandbyForwardingIT extends StandbyTestBase {
    private final TcpProxy.Link responses = new TcpProxy.Link();
    private ServerProcess etcd;
    private ServerProcess actd;

    @AutoClose
    private TcpProxy proxy;

    @BeforeAll
    void start() throws IOException {
        etcd = startSource(ServerUnderTest.ETCD, 1);
        // With authentication, the standby would first ask whether the user of a certificate is still root.
        succeeds(etcdctl(etcd, "auth disable"));
        proxy = new TcpProxy(urls(source), socket -> Optional.of(new TcpProxy.Route(new TcpProxy.Link(), responses)));
        actd = startStandby(configureStandby(1, SMALL_HEAP, "--standby-forward-writes", "--standby-of=" + via(proxy)));
    }

    @Test
    @Order(3)
    void clientsMoveOneByOne_takeoverWaitsForTheLastAndFailsNoCall() {
        revokeAllLeases();
        try (var old = etcd.connect();
                var client = actd.connect();
                var lockers = new Lockers()) {
            assertSameResults(old, client);
            fails("with a request ID, a TTL", actdctl(actd, "put --ttl=8s a 1"));
            fails("does not forward this kind of request", etcdctl(actd, "role add reader"));

            var stayer = lockers.start(urls(source));
            lockers.start(urls(standby));
            lockers.awaitRounds();
            fails("calls just now", () -> change(actd, Action.PROMOTE));
            stayer.stop(); // etcd counts its waiting Lock calls as watch streams
            lockers.start(urls(standby));
            lockers.awaitRounds();
            try (var watch = old.watch();
                    var renewals = DuplexStream.open(old.channel(), LeaseGrpc.getLeaseKeepAliveMethod())) {
                watch.createForAll(0);
                renewals.send(LeaseKeepAliveRequest.getDefaultInstance());
                renewals.await(0); // a stream counts only if it is open during the whole observation
                var refusal = assertThrows(StatusRuntimeException.class, () -> change(actd, Action.PROMOTE));
                for (var seen : List.of("1 watch streams", "1 keep-alive streams")) {
                    assertContains(seen, refusal.getMessage());
                }
            }
            lockers.awaitRounds();
            assertContains("No other client", change(actd, Action.PROMOTE));
            lockers.awaitRounds();
            succeeds(actdctl(actd, "put --ttl=8s a 1"));
        }
    }

    /** The expiry of a lease that etcdctl has left behind would disturb the comparisons. */
    private void revokeAllLeases() {
        for (long id : Contents.of(etcd).leases().keySet()) {
            etcd.callUntilDone(
                    LeaseGrpc.getLeaseRevokeMethod(),
                    LeaseRevokeRequest.newBuilder().setID(id).build(),
                    "not found");
        }
        awaitEqualContents();
    }

    private void assertSameResults(EtcdClient old, EtcdClient client) {
        var header = client.put("a", "1").getHeader();
        assertEquals(client.get("a").getHeader(), header);
        assertEquals(old.get("a").getKvsList(), client.get("a").getKvsList());
        putLeased(client, "leased", 7, 600);
        assertEquals(600, client.keepAliveOnce(7).getTTL());
        assertEquals(0, client.keepAliveOnce(8).getTTL());
        client.compact(header.getRevision());
        assertEquals(Contents.of(source.member(0)), Contents.of(standby.member(0)));

        List<Consumer<EtcdClient>> invalid = List.of(
                each -> each.call(
                        KVGrpc.getPutMethod(),
                        PutRequest.newBuilder().setKey(bytes("a")).setLease(8).build()),
                each -> each.call(
                        LeaseGrpc.getLeaseGrantMethod(),
                        LeaseGrantRequest.newBuilder().setID(7).build()),
                each -> each.call(
                        KVGrpc.getCompactMethod(),
                        CompactionRequest.newBuilder().setRevision(1000).build()));
        for (var call : invalid) {
            var expected = assertThrows(StatusRuntimeException.class, () -> call.accept(old));
            fails(expected.getMessage(), () -> call.accept(client));
        }
        client.call(
                LeaseGrpc.getLeaseRevokeMethod(),
                LeaseRevokeRequest.newBuilder().setID(7).build());
        assertEquals(Contents.of(source.member(0)), Contents.of(standby.member(0)));
    }

    @Test
    @Order(2)
    void userWritesThroughTheStandby_isJudgedByTheSource() {
        succeeds(etcdctl(etcd, "auth enable"));
        awaitFailure("authentication failed", etcdctl(actd, "--user=nobody:pw get a"));
        try (var old = etcd.connect()) {
            putLeased(old, "secret", 5, 600);
        }
        for (var command : List.of(
                "user add ann:pw",
                "user add bob --no-password",
                "role add app",
                "role grant-permission app readwrite app/ --prefix",
                "user grant-role bob app",
                "user grant-role ann app")) {
            succeeds(etcdctl(etcd, command));
        }
        succeeds(etcdctl(actd, "--user=ann:pw put app/a 1"));
        for (var command : List.of(
                "put a 3",
                "put --lease=5 app/a 2",
                "lease revoke 5",
                "lease keep-alive --once 5",
                "lease timetolive --keys 5",
                "lock other true",
                "compact 2")) {
            fails("permission denied", etcdctl(actd, "--user=ann:pw " + command));
        }
        succeeds(etcdctl(actd, "--user=ann:pw lock app/lock true"));

        var withCertificate = Certificates.toolFlags("bob");
        succeeds(etcdctl(actd, withCertificate + " get app/a"));
        fails("has only a certificate", etcdctl(actd, withCertificate + " put app/a 2"));
        succeeds(etcdctl(etcd, "user grant-role bob root"));
        succeeds(etcdctl(actd, withCertificate + " put b 1"));

        succeeds(etcdctl(etcd, "user revoke-role ann app"));
        fails("permission denied", etcdctl(actd, "--user=ann:pw put app/a 2"));
        assertEquals("1", etcd.get("app/a"));
    }

    @Test
    @Order(1)
    void responseIsLostTooLargeOrLate_writeIsAppliedOnceAndLockIsReleased() throws IOException {
        try (var old = etcd.connect();
                var client = actd.connect()) {
            client.put("a", "1");
            responses.block();
            var put = client.send(
                    KVGrpc.getPutMethod(),
                    PutRequest.newBuilder().setKey(bytes("once")).build());
            Await.until("the write", () -> old.get("once").getCount() == 1);
            proxy.disconnect();
            responses.open();
            assertContains(
                    EtcdError.TIMEOUT.text(),
                    assertThrows(ExecutionException.class, put::get).getMessage());
            assertEquals(
                    1, Await.retry("a read", () -> client.get("once")).getKvs(0).getVersion());

            fill(client, 30, 1, 1_000_000);
            var all = DeleteRangeRequest.newBuilder()
                    .setKey(bytes("key/"))
                    .setRangeEnd(bytes("key0"))
                    .setPrevKv(true);
            fails(EtcdError.RESPONSE_DROPPED.text(), () -> client.call(KVGrpc.getDeleteRangeMethod(), all.build()));
            assertEquals(2, client.all(0).getCount());

            assertAbandonedLockIsDeleted(old, client);

            // Each later change of the users makes the standby download a snapshot, which should be small.
            client.compact(client.put("a", "4").getHeader().getRevision());
        }
        succeeds(etcdctl(etcd, "defrag"));
    }

    private void assertAbandonedLockIsDeleted(EtcdClient old, EtcdClient client) {
        putLeased(old, "queue/holder", 3, 600);
        putLeased(old, "session", 4, 600);
        awaitEqualContents();
        client.put("a", "2");
        var lock = LockRequest.newBuilder().setName(bytes("queue")).setLease(4);
        var briefly = CallOptions.DEFAULT.withDeadlineAfter(1, TimeUnit.SECONDS);
        responses.block();
        fails(
                "DEADLINE_EXCEEDED",
                () -> ClientCalls.blockingUnaryCall(client.channel(), LockGrpc.getLockMethod(), briefly, lock.build()));
        responses.open();
        client.put("a", "3");
        Await.until("an empty queue", () -> old.get("queue/4").getCount() == 0);
    }
}
