package io.actd.node.health;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.actd.node.health.CheckedMember.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.persistence.environment.Failpoints;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.Quota;
import io.actd.protocol.extension.QuotaSetRequest;
import io.actd.protocol.mvcc.KeyValue;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Health checks on one member that has authentication enabled. */
class HealthCheckerTest {
    private static final AtomicBoolean FAIL_ONCE = new AtomicBoolean();
    private static CheckedMember member;
    private final HttpTarget target = new HttpTarget();
    private final String id = "web/" + target.address();

    HealthCheckerTest() throws IOException {}

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        var flags = MemberFlags.of("m1", dir.resolve("m1"), "http://127.0.0.1:0", "http://127.0.0.1:" + Ports.free());
        flags.put("health-check-networks", "127.0.0.1/32");
        flags.put("service-prefix", "/svc/");
        flags.put("bcrypt-cost", "4");
        var failpoints = new Failpoints();
        failpoints.arm("actor-health-checker", name -> {
            if (FAIL_ONCE.getAndSet(false)) throw new IllegalStateException(name);
        });
        member = new CheckedMember(flags, failpoints);
        member.enableAuth();
    }

    @AfterAll
    static void stop() {
        member.close();
    }

    @AfterEach
    void removeChecks() {
        member.deletePrefix("/health/checks/");
        member.awaitMetric("actd_health_checks\\{status=\"passing\"} 0");
        await("no status", () -> member.list("/health/").isEmpty());
        member.deletePrefix("/svc/");
        target.close();
    }

    @Test
    void newCheck_isCriticalUntilItPassesAndLeavesWhenItFails() {
        member.put("/svc/" + id, "registered before", 0);
        target.status = 503;
        member.define(id, 0);
        member.awaitStatus(id, "critical", "HTTP status 503");
        assertEquals(List.of(), member.list("/svc/"));
        target.status = 200;
        member.awaitPassing(id);
        assertEquals(
                List.of("{\"Op\":0,\"Addr\":\"" + target.address() + "\",\"Metadata\":null}"), member.values("/svc/"));
        member.awaitMetric("actd_health_checks\\{status=\"passing\"} 1");
        member.awaitMetric("actd_health_probes_total\\{result=\"failure\"} [1-9].*");
        target.status = 302;
        member.awaitStatus(id, "critical", "HTTP status 302; redirects are not followed");
        assertEquals(List.of(), member.list("/svc/"));
    }

    @Test
    void definitionPutWithAnotherLease_movesItsKeysWithoutAGap() {
        member.define(id, grant());
        member.awaitPassing(id);
        long created = member.list("/svc/").getFirst().getCreateRevision();
        long lease = grant();
        member.define(id, lease);
        await("the new lease", () -> member.list("/").stream().allMatch(key -> key.getLease() == lease));
        assertEquals(3, member.list("/").size());
        assertEquals(created, member.list("/svc/").getFirst().getCreateRevision());
    }

    @Test
    void badDefinitions_areCriticalAndAffectNothingElse() {
        member.put("/svc/other", "not an instance", 0);
        member.put("/health/checks/other", "{'type':'tcp'}", 0);
        member.put("/health/checks/a/a:1", "{", 0);
        member.define("b/127.0.0.2:80", 0);
        member.define(id, 0);
        member.awaitStatus("other", "critical", "invalid check: the key must end with NAME/HOST:PORT");
        member.awaitStatus("a/a:1", "critical", "invalid check: not a JSON object");
        member.awaitStatus("b/127.0.0.2:80", "critical", "127.0.0.2 is outside --health-check-networks");
        member.awaitPassing(id);
        assertEquals(2, member.list("/svc/").size());
        member.put(
                "/health/checks/" + id,
                "{'type':'tcp','target':'127.0.0.2:80','interval':'1s','failure_threshold':100}",
                0);
        member.awaitStatus(id, "critical", "127.0.0.2 is outside --health-check-networks");
    }

    @Test
    void definitionDeletedWithItsStatus_removesTheInstance() {
        member.define(id, 0);
        member.awaitPassing(id);
        member.deletePrefix("/svc/");
        await("the repair", () -> !member.list("/svc/").isEmpty());
        int probes = target.requests.size();
        await("another probe", () -> target.requests.size() > probes);
        member.deletePrefix("/health/");
        await("no instance", () -> member.list("/svc/").isEmpty());
    }

    @Test
    void statusWithoutADefinition_isRemovedButNotAnInstanceOfAClient() {
        member.put("/svc/" + id, "by a client", 0);
        member.put("/health/status/" + id, "{'status':'passing'}", 0);
        await("no status", () -> member.list("/health/").isEmpty());
        assertEquals(List.of("by a client"), member.values("/svc/"));
    }

    @Test
    void actorFails_restartsWithoutAWrite() {
        member.define(id, 0);
        member.awaitPassing(id);
        var keys = member.list("/");
        FAIL_ONCE.set(true);
        await("the failure", () -> !FAIL_ONCE.get());
        int probes = target.requests.size();
        await("another probe", () -> target.requests.size() > probes);
        member.awaitMetric("actd_health_checks\\{status=\"passing\"} 1");
        assertEquals(keys, member.list("/"));
    }

    @Test
    void writeOfAnOldTermOrDefinition_changesNothing() {
        long old = member.define("web/a:0", 0);
        long current = member.define("web/a:0", 0);
        long term = member.api().status().term();
        var passing = new CheckState(true, "late", 1);
        var key = copyFromUtf8("web/a:0");
        var prefix = copyFromUtf8("/late/");
        new CheckStore(member.api(), term, prefix)
                .write(key, old, 0, passing)
                .toCompletableFuture()
                .join();
        var deposed = new CheckStore(member.api(), term - 1, prefix).write(key, current, 0, passing);
        assertEquals(
                Outcome.failure(EtcdError.LEADER_CHANGED),
                deposed.toCompletableFuture().join());
        assertEquals(List.of(), member.list("/late/"));
    }

    @Test
    void noSpaceAlarm_stillRemovesAFailingInstance() {
        failWhilePutsAreRejected(
                () -> alarm(AlarmRequest.AlarmAction.ACTIVATE), () -> alarm(AlarmRequest.AlarmAction.DEACTIVATE));
    }

    @Test
    void exceededQuota_stillRemovesAFailingInstance() {
        failWhilePutsAreRejected(() -> limitStatusBytes(1), () -> limitStatusBytes(0));
    }

    @Test
    void definitionsBeyondTheLimit_areSkippedAndDisplaceNone() {
        member.define(id, 0);
        member.awaitPassing(id);
        List<KeyValue> instance = member.list("/svc/");
        for (int batch = 0; batch < 8; batch++) {
            var txn = TxnRequest.newBuilder();
            for (int i = 0; i < 126; i++) {
                var key = copyFromUtf8("/health/checks/a/" + batch + ":" + i);
                txn.addSuccessBuilder().setRequestPut(PutRequest.newBuilder().setKey(key));
            }
            KVGrpc.newBlockingStub(member.channel()).txn(txn.build());
        }
        member.awaitMetric("actd_health_checks\\{status=\"skipped\"} 9");
        member.awaitMetric("actd_health_checks\\{status=\"critical\"} 999");
        assertEquals(instance, member.list("/svc/"));
    }

    private void failWhilePutsAreRejected(Runnable reject, Runnable accept) {
        member.define(id, 0);
        member.awaitPassing(id);
        reject.run();
        try {
            target.status = 503;
            await("no instance", () -> member.list("/svc/").isEmpty());
            assertEquals(List.of(), member.list("/health/status/"));
            member.awaitMetric("actd_health_write_failures_total [1-9].*");
        } finally {
            accept.run();
        }
        member.awaitStatus(id, "critical", "HTTP status 503");
    }

    private static long grant() {
        return LeaseGrpc.newBlockingStub(member.channel())
                .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build())
                .getID();
    }

    private static void alarm(AlarmRequest.AlarmAction action) {
        var request = AlarmRequest.newBuilder()
                .setAction(action)
                .setAlarm(AlarmType.NOSPACE)
                .setMemberID(member.api().memberId());
        MaintenanceGrpc.newBlockingStub(member.channel()).alarm(request.build());
    }

    private static void limitStatusBytes(long bytes) {
        var quota =
                Quota.newBuilder().setPrefix(copyFromUtf8("/health/status/")).setMaxBytes(bytes);
        ExtensionGrpc.newBlockingStub(member.channel())
                .quotaSet(QuotaSetRequest.newBuilder().setQuota(quota).build());
    }
}
