package io.actd.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Usage reports, quotas and the recovery from NOSPACE, against a member of actd. */
class UsageAndQuotasTest {
    private static ServerUnderTest.Server server;
    private static Store store;
    private static Path auditLog;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        auditLog = dir.resolve("audit.log");
        server = ServerUnderTest.ACTD.start(
                dir,
                "http://127.0.0.1:" + Ports.free(),
                Map.of("quota-backend-bytes", "8000000", "audit-log", auditLog.toString(), "bcrypt-cost", "4"));
        store = Store.connect(settings());
        store.put("ready", "");
    }

    private static Settings settings() {
        return Settings.of(server.url()).withTimeout(Duration.ofSeconds(30));
    }

    @AfterAll
    static void stop() throws Exception {
        store.close();
        server.close();
    }

    private static void await(String what, BooleanSupplier condition) {
        Polling.await(what, Duration.ofSeconds(30), Duration.ofMillis(50), () -> Optional.of(what)
                .filter(any -> condition.getAsBoolean()));
    }

    private static String metrics() {
        return read(URI.create(server.url() + "/metrics"));
    }

    private static String read(URI uri) {
        try (var in = uri.toURL().openStream()) {
            return new String(in.readAllBytes(), UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<String> names(List<Usage.Entry> entries) {
        return entries.stream().map(entry -> entry.prefix().toString()).toList();
    }

    @Test
    void namespace_appliesToUsageAndQuotas() throws Exception {
        store.setQuota("other/", 5, 0);
        try (var app = Store.connect(settings().withNamespace("app/"))) {
            app.async().setQuota("", 2, 0, 5000).toCompletableFuture().get();
            app.put("a/1", "v");
            for (int i = 0; i < 2; i++) app.put("b", "v");
            assertEquals(
                    "actd: quota exceeded: prefix \"app/\" is limited to 2 keys",
                    assertThrows(QuotaExceededException.class, () -> app.put("c", "v"))
                            .getMessage());
            long history = app.usage(Usage.of("")).total().historyBytes() + 64;
            assertEquals(List.of(new Quota(Bytes.EMPTY, 2, 0, 5000, 2, 14, history, 5000)), app.quotas());

            var first = app.usage(Usage.of("").limit(1).hotKeys(1));
            assertEquals(List.of("a/"), names(first.children()));
            assertEquals(List.of("b"), names(first.hotKeys()));
            assertEquals(
                    List.of("b"),
                    names(app.usage(Usage.of("").after(first.nextPageToken())).children()));
        }
    }

    @Test
    void roleQuota_isSetListedAndRemovedInAnyNamespace() {
        store.auth().addRole("app");
        try (var app = Store.connect(settings().withNamespace("app/"))) {
            app.setRoleQuota(RoleQuota.of("app")
                    .withMaxRequestsPerSecond(1)
                    .withMaxWritesPerSecond(2)
                    .withMaxWriteBytesPerSecond(3)
                    .withMaxWatches(4)
                    .withMaxLeases(5));
            assertEquals(List.of(new RoleQuota("app", 1, 2, 3, 4, 5)), app.roleQuotas());
            app.setRoleQuota(RoleQuota.of("app"));
            assertEquals(List.of(), store.roleQuotas());
        }
    }

    @Test
    void quota_hasMetricsAndIsAudited() {
        store.put("m/a", "v");
        store.setQuota("m/", 0, 1000);
        var metrics = metrics();
        assertTrue(metrics.contains("actd_quota_used{prefix=\"m/\",resource=\"bytes\"} 4\n"), metrics);
        assertTrue(metrics.contains("actd_quota_limit{prefix=\"m/\",resource=\"bytes\"} 1000\n"), metrics);
        store.setQuota("m/", 0, 0);
        assertFalse(metrics().contains("\"m/\""));
        await("the audit record", () -> read(auditLog.toUri())
                .contains("{\"quota\":{\"prefix\":\"m/\",\"max_bytes\":1000}}"));
    }

    @Test
    void userWithOnePrefix_seesOnlyThatAndCannotSetQuotas() {
        store.setQuota("mine/", 5, 0, 100);
        store.setQuota("yours/", 5, 0);
        var auth = store.auth();
        auth.addUser("root", "secret");
        auth.grantRole("root", "root");
        auth.addUser("me", "secret");
        auth.addRole("mine");
        auth.grantPermission("mine", Keys.prefix("mine/"), AuthAdmin.Access.READ);
        auth.grantRole("me", "mine");
        auth.enable();
        try (var me = Store.connect(settings().withLogin("me", "secret"));
                var root = Store.connect(settings().withLogin("root", "secret"))) {
            try {
                assertEquals(List.of(new Quota(Bytes.of("mine/"), 5, 0, 100, 0, 0, 0, 100)), me.quotas());
                assertEquals(0, me.usage(Usage.of("mine/")).total().keys());
                assertThrows(AccessDeniedException.class, () -> me.usage(Usage.of("")));
                assertThrows(AccessDeniedException.class, () -> me.setQuota("mine/", 6, 0));
                assertEquals(
                        "actd: invalid usage request: page_token belongs to another prefix",
                        assertThrows(
                                        StoreException.class,
                                        () -> me.usage(Usage.of("mine/").after(Bytes.of("a"))))
                                .getMessage());
            } finally {
                root.auth().disable();
            }
        }
    }

    @Test
    @Tag("slow")
    void fullBackend_acceptsWritesAgainAfterDeleteAndCompaction() {
        var value = new byte[500_000];
        new Random(1).nextBytes(value);
        var full = assertThrows(StoreException.class, () -> IntStream.range(0, 100)
                .forEach(i -> store.put(Op.put(Bytes.of("fill/" + i), Bytes.of(value)))));
        assertEquals("etcdserver: mvcc: database space exceeded", full.getMessage());
        assertEquals(1, store.cluster().alarms().size());
        store.compact(store.delete(Op.delete(Keys.prefix("fill/"))).revision());
        await("the alarm to clear", () -> store.cluster().alarms().isEmpty());
        store.put("fill/again", "v");
    }
}
