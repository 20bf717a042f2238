package io.actd.extensions.registry;

import static io.actd.extensions.registry.DnsMember.await;
import static io.actd.extensions.registry.DnsMember.freeUrl;
import static io.actd.extensions.registry.dns.Messages.answers;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.extensions.registry.dns.DnsServer;
import io.actd.extensions.registry.dns.DnsSettings;
import io.actd.grpc.metrics.MetricRegistry;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.SystemDisk;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.extension.Quota;
import io.actd.protocol.extension.QuotaSetRequest;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Ports;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Type;

/** One member, asked by dnsjava. */
class DnsServerTest {
    private static final int MANY = 100;

    private static DnsMember member;

    @BeforeAll
    static void start(@TempDir Path dir) {
        var flags = MemberFlags.of("m1", dir, freeUrl(), freeUrl());
        flags.put("dns-coredns-prefix", "/skydns");
        member = new DnsMember(flags);
        member.start().join();
        for (int i = 0; i < MANY; i++) member.register("many", "10.1.0." + i + ":80");
        member.register("prod/web", "10.0.0.7:80");
        member.awaitAddresses("web.prod.actd.internal", "10.0.0.7");
    }

    @AfterAll
    static void stop() {
        member.close();
    }

    @Test
    void revokedLease_removesItsInstance() {
        member.apply(InternalRaftRequest.newBuilder()
                .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(600)));
        member.put("/services/leased/a", "{\"Addr\":\"10.0.0.1:80\"}", 7);
        member.awaitAddresses("leased.actd.internal", "10.0.0.1");

        member.apply(InternalRaftRequest.newBuilder()
                .setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(7)));

        await("NXDOMAIN", () -> member.query("leased.actd.internal", Type.A).getRcode() == Rcode.NXDOMAIN);
    }

    @Test
    void keys_arePublishedOnlyUnderThePrefixes() {
        member.put("secret/a", "{\"Addr\":\"10.0.0.1:80\"}", 0);
        member.put("/services-secret/a", "{\"Addr\":\"10.0.0.1:80\"}", 0);
        member.put("/health/status/down/10.0.0.3:80", "{\"status\":\"critical\"}", 0);
        member.put("/skydns/internal/actd/db/a", "{\"host\":\"10.0.0.2\"}", 0);

        member.awaitAddresses("db.actd.internal", "10.0.0.2");
        await("NODATA", () -> member.query("down.actd.internal", Type.A).getRcode() == Rcode.NOERROR);
        assertEquals(
                Rcode.NXDOMAIN, member.query("secret.actd.internal", Type.A).getRcode());
    }

    @Test
    void invalidValue_hidesOnlyItsOwnKeyAndIsCounted() {
        member.register("mixed", "10.0.0.1:80");
        member.put("/services/mixed/10.0.0.1:80", "junk", 0);
        member.register("mixed", "10.0.0.2:80");

        member.awaitAddresses("mixed.actd.internal", "10.0.0.2");
        var metrics = member.metrics();
        assertTrue(metrics.contains("actd_dns_skipped_keys_total{reason=\"invalid\"} 1\n"));
        assertTrue(metrics.contains("actd_dns_responses_total{rcode=\"NOERROR\"}"));
    }

    @Test
    void truncatedAnswer_isCompleteOverTcp() {
        assertEquals(MANY, answers(member.query("many.actd.internal", Type.SRV)).size());
    }

    @Test
    void keyBeyondTheMemoryBudget_isPublishedWhenThereIsRoom() throws IOException {
        for (int i = 0; i < 20; i++) member.put("/full/a/" + i, "{\"Addr\":\"10.0.0." + i + ":80\"}", 0);
        member.put("/full/b/0", "{\"Addr\":\"10.0.1.0:80\"}", 0);
        var budgets = MemoryBudgets.ofHeap(0).withLimit(DnsServer.MEMORY, 10_000);
        var environment = new Environment(Clock.system(), new SystemDisk(), new Random(), new Failpoints(), budgets);
        var memory = budgets.of(DnsServer.MEMORY);
        var metrics = new MetricRegistry();
        var address = new InetSocketAddress("127.0.0.1", Ports.free());
        var settings = new DnsSettings(
                List.of(address), List.of(), "z", Duration.ZERO, "/full/", Optional.empty(), 512, List.of());
        BooleanSupplier published =
                () -> DnsMember.query(address, "b.z", Type.A).getRcode() != Rcode.NXDOMAIN;
        var server = new DnsServer(settings, "localhost", member.local(), environment, () -> true, metrics);
        try {
            assertTrue(memory.usedBytes() > 5000 && memory.usedBytes() <= 10_000);
            assertTrue(skippedForMemory(metrics) && !published.getAsBoolean());

            member.deletePrefix("/full/a/");

            await("b is published", published);
        } finally {
            server.stop().join();
        }
    }

    private static boolean skippedForMemory(MetricRegistry metrics) {
        return metrics.read("actd_dns_skipped_keys_total", CounterDataPointSnapshot.class)
                .anyMatch(series -> "memory".equals(series.getLabels().get("reason")));
    }

    @Test
    void startBeyondTheMemoryBudget_keepsTheOldestKeys() throws IOException {
        member.put("/aged/web/0", "{\"Addr\":\"10.0.1.0:80\"}", 0);
        for (int i = 0; i < 20; i++) member.put("/aged/a/" + i, "{\"Addr\":\"10.0.0." + i + ":80\"}", 0);
        member.put("/aged/web/0", "{\"Addr\":\"10.0.1.1:80\"}", 0);
        var budgets = MemoryBudgets.ofHeap(0).withLimit(DnsServer.MEMORY, 10_000);
        var environment = new Environment(Clock.system(), new SystemDisk(), new Random(), new Failpoints(), budgets);
        var metrics = new MetricRegistry();
        var address = new InetSocketAddress("127.0.0.1", Ports.free());
        var settings = new DnsSettings(
                List.of(address), List.of(), "z", Duration.ZERO, "/aged/", Optional.empty(), 512, List.of());
        var server = new DnsServer(settings, "localhost", member.local(), environment, () -> true, metrics);
        try {
            assertTrue(skippedForMemory(metrics));
            assertEquals(List.of("10.0.1.1"), answers(DnsMember.query(address, "web.z", Type.A)));
        } finally {
            server.stop().join();
        }
    }

    @Test
    void tenantWithNamesOfManyLabels_displacesNoOtherService() throws IOException {
        var value = "{\"Addr\":\"10.0.0.1:80\"}";
        for (int i = 0; i < 30; i++) member.put("/shared/m/" + i + "/x".repeat(Math.max(0, 20 - i)) + "/0", value, 0);
        for (var service : List.of("a", "y", "z")) member.put("/shared/" + service + "/x/x/0", value, 0);
        var budgets = MemoryBudgets.ofHeap(0).withLimit(DnsServer.MEMORY, 50_000);
        var environment = new Environment(Clock.system(), new SystemDisk(), new Random(), new Failpoints(), budgets);
        var address = new InetSocketAddress("127.0.0.1", Ports.free());
        var settings = new DnsSettings(
                List.of(address), List.of(), "z", Duration.ZERO, "/shared/", Optional.empty(), 512, List.of());
        Predicate<String> published = service ->
                DnsMember.query(address, "x.x." + service + ".z", Type.A).getRcode() == Rcode.NOERROR;
        var server =
                new DnsServer(settings, "localhost", member.local(), environment, () -> true, new MetricRegistry());
        try {
            assertFalse(published.test("a"), "without quotas, older keys displace it");

            for (var prefix : List.of("/shared/m/", "/shared/y/")) {
                var quota = Quota.newBuilder()
                        .setPrefix(ByteString.copyFromUtf8(prefix))
                        .setMaxKeys(200);
                member.apply(InternalRaftRequest.newBuilder()
                        .setQuotaSet(QuotaSetRequest.newBuilder().setQuota(quota)));
            }

            await("the others are listed", () -> Stream.of("a", "y", "z").allMatch(published));
            member.put("/shared/new/x/x/0", value, 0);
            await("a new service is published", () -> published.test("new"));
            assertTrue(budgets.of(DnsServer.MEMORY).usedBytes() <= 50_000);
        } finally {
            server.stop().join();
        }
    }
}
