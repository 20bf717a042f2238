package io.actd.extensions.registry;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.actd.extensions.registry.CheckedMember.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.actd.extensions.registry.health.HttpTarget;
import io.actd.extensions.registry.health.LateWrite;
import io.actd.node.Actd;
import io.actd.node.config.NodeConfig;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.Quota;
import io.actd.protocol.extension.QuotaSetRequest;
import io.actd.protocol.mvcc.KeyValue;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Ports;
import io.actd.testkit.TestCa;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Health checks on one member that has authentication enabled. */
class ServiceCheckerTest {
    private static final AtomicBoolean FAIL_ONCE = new AtomicBoolean();
    private static CheckedMember member;
    private final HttpTarget target = new HttpTarget();
    private final String id = "web/" + target.address();

    ServiceCheckerTest() throws IOException {}

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        var flags = MemberFlags.of("m1", dir.resolve("m1"), "http://127.0.0.1:0", "http://127.0.0.1:" + Ports.free());
        flags.put("health-check-networks", "127.0.0.1/32");
        flags.put("service-prefix", "/svc/");
        flags.put("bcrypt-cost", "4");
        var failpoints = new Failpoints();
        failpoints.arm("actor-service-checker", name -> {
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
    void clientPutsACriticalInstance_isWithdrawnBeforeTheNextProbe() {
        target.status = 503;
        member.put("/health/checks/" + id, "{'type':'http','interval':'24h'}", 0);
        member.awaitStatus(id, "critical", "HTTP status 503");
        for (int i = 0; i < 3; i++) { // the leader may see the first put while it handles its own write
            member.put("/svc/" + id, "{'Addr':'" + target.address() + "'}", 0);
            await("no instance", () -> member.list("/svc/").isEmpty());
        }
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

        LateWrite.publish(member.local(), term, "web/a:0", old);
        var deposed = assertThrows(
                CompletionException.class, () -> LateWrite.publish(member.local(), term - 1, "web/a:0", current));

        assertEquals(EtcdError.LEADER_CHANGED.text(), deposed.getCause().getMessage());
        assertEquals(List.of(), member.list("/late/"));
    }

    @Test
    void clientsExhaustTheMemoryForCalls_stillRemovesAFailingInstance() {
        member.define(id, 0);
        member.awaitPassing(id);
        var calls = member.api().memory().of(MemoryBudgets.Budget.REQUESTS);
        long bytes = calls.limitBytes();
        calls.acquire(bytes);
        try {
            target.status = 503;
            await("no instance", () -> member.list("/svc/").isEmpty());
        } finally {
            calls.release(bytes);
        }
    }

    @Test
    @Tag("slow")
    void noSpaceAlarm_stillRemovesAFailingInstance() {
        failWhilePutsAreRejected(
                () -> alarm(AlarmRequest.AlarmAction.ACTIVATE), () -> alarm(AlarmRequest.AlarmAction.DEACTIVATE));
    }

    @Test
    @Tag("slow")
    void exceededQuota_stillRemovesAFailingInstance() {
        failWhilePutsAreRejected(() -> limitBytes("/health/status/", 1), () -> limitBytes("/health/status/", 0));
    }

    @Test
    @Tag("slow")
    void definitionsBeyondTheLimit_areSkippedAndDisplaceNone() {
        member.define(id, 0);
        member.awaitPassing(id);
        List<KeyValue> instance = member.list("/svc/");
        member.putTooMany("/health/checks/");
        member.awaitMetric("actd_health_checks\\{status=\"skipped\"} 9");
        member.awaitMetric("actd_health_checks\\{status=\"critical\"} 999");
        assertEquals(instance, member.list("/svc/"));

        member.deletePrefix("/health/checks/a/h0:");
        member.awaitMetric("actd_health_checks\\{status=\"skipped\"} 0");
        member.awaitStatus("a/h7:125", "critical", "invalid check: not a JSON object");
        assertEquals(instance, member.list("/svc/"));
    }

    @Test
    @Tag("slow")
    void tenantRunsAllChecks_losesOneToAnotherService() {
        limitBytes("/health/checks/a/", 1 << 20);
        try {
            member.putTooMany("/health/checks/");
            await("all have a status", () -> member.list("/health/status/a/").size() == 1000);

            member.define(id, 0);

            member.awaitPassing(id);
            await(
                    "the stopped check has none",
                    () -> member.list("/health/status/a/").size() == 999);
        } finally {
            limitBytes("/health/checks/a/", 0);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"10.0.0.1", "10.0.0.0/33", "10.0.0.0/-1", "localhost/8"})
    void malformedNetwork_failsTheConfiguration(String cidr) {
        var failure = assertThrows(
                IllegalArgumentException.class, () -> NodeConfig.parse(Map.of("health-check-networks", cidr)));
        assertEquals(
                "--health-check-networks: \"" + cidr + "\" is not a network such as 10.0.0.0/8", failure.getMessage());
    }

    @Test
    void servicePrefixAmongTheKeysOfChecks_failsTheConfiguration() {
        var flags = Map.of("health-check-networks", "::/0", "service-prefix", "/health/status/");
        assertThrows(IllegalArgumentException.class, () -> NodeConfig.parse(flags));
    }

    /** A member serves both HTTP and the gRPC health service. */
    @Test
    @Tag("slow")
    void untrustedCertificate_passesOnlyWithoutVerification(@TempDir Path dir) throws Exception {
        new TestCa(dir, "ca.crt").issue("server", "server", "127.0.0.1");
        var flags = MemberFlags.of("m1", dir.resolve("m1"), "https://127.0.0.1:0", "http://127.0.0.1:" + Ports.free());
        flags.put("cert-file", dir.resolve("server.crt").toString());
        flags.put("key-file", dir.resolve("server.key").toString());
        try (var server = Actd.start(flags)) {
            var secure = "tls/" + URI.create(server.clientUrls().getFirst()).getAuthority();
            Map.of("'http','path':'/livez'", "HTTP status 200", "'grpc'", "gRPC health status SERVING")
                    .forEach((type, output) -> {
                        var fields = "{'tls':true,'interval':'1s','timeout':'30s','failure_threshold':1,'type':" + type;
                        member.put("/health/checks/" + secure, fields + "}", 0);
                        member.awaitStatus(secure, "critical", "the TLS certificate is not trusted for this host");
                        member.put("/health/checks/" + secure, fields + ",'tls_skip_verify':true}", 0);
                        member.awaitStatus(secure, "passing", output);
                    });
        }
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

    private static void limitBytes(String prefix, long bytes) {
        var quota = Quota.newBuilder().setPrefix(copyFromUtf8(prefix)).setMaxBytes(bytes);
        ExtensionGrpc.newBlockingStub(member.channel())
                .quotaSet(QuotaSetRequest.newBuilder().setQuota(quota).build());
    }
}
