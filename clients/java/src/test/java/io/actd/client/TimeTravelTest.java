package io.actd.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.testkit.Ports;
import io.actd.testkit.TestSize;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Times, past changes and undo, through the client. Authentication is enabled, and {@code app} may access {@code app/}.
 */
class TimeTravelTest {
    private static ServerUnderTest.Server server;
    private static Store root;
    private static Store app;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        var url = "http://127.0.0.1:" + Ports.free();
        server = ServerUnderTest.ACTD.start(dir, url, Map.of("bcrypt-cost", "4"));
        var settings = Settings.of(url).withTimeout(Duration.ofSeconds(30));
        root = Store.connect(settings.withLogin("root", "secret"));
        app = Store.connect(settings.withLogin("app", "secret"));
        var auth = root.auth();
        auth.addUser("root", "secret");
        auth.grantRole("root", "root");
        auth.addRole("app");
        auth.grantPermission("app", Keys.prefix("app/"), AuthAdmin.Access.READWRITE);
        auth.grantPermission("app", Keys.prefix("readable/"), AuthAdmin.Access.READ);
        auth.addUser("app", "secret");
        auth.grantRole("app", "app");
        auth.enable();
    }

    @AfterAll
    static void stop() throws Exception {
        app.close();
        root.close();
        server.close();
    }

    /** Returns a time that is after all earlier writes and before all later ones. */
    private static Instant betweenWrites() {
        long now = System.currentTimeMillis();
        while (System.currentTimeMillis() == now) Thread.onSpinWait();
        return Instant.ofEpochMilli(now);
    }

    @Test
    void undoInANamespace_restoresTheStateOfATime() {
        try (var store = Store.connect(app.settings().withNamespace("app/ns/"))) {
            store.put("a", "1");
            var time = betweenWrites();
            store.delete("a");
            store.put("b", "2");
            app.put("app/outside", "x");
            long then = store.async().revisionAt(time).toCompletableFuture().join();

            var changes = store.changes(Keys.all(), then, 0);
            assertEquals(
                    List.of("a", "b"),
                    changes.stream().map(each -> each.change().key().toString()).toList());
            assertEquals("1", changes.getFirst().change().previous().asString());
            assertTrue(changes.getFirst().time().isAfter(time));
            var preview = store.previewUndo(Keys.all(), then);
            assertEquals(
                    List.of(Bytes.of("b"), Bytes.of("a")),
                    preview.changes().stream().map(Change::key).toList());
            var stale = assertThrows(StoreException.class, () -> store.undo(Keys.all(), then, then));
            assertEquals("ABORTED", stale.status());
            assertEquals(
                    new UndoResult(preview.revision() + 1, 1, 0, 1, 0, List.of()),
                    store.undo(Keys.all(), then, preview.revision()));
            assertEquals("1", store.get("a").orElseThrow().asString());
            assertTrue(app.get("app/outside").isPresent());
        }
    }

    @Test
    @Tag("slow")
    void timesBeforeThousandsOfWrites_areExactForTheirKeysOrRefused() {
        var revisions = new LinkedHashMap<Instant, Long>();
        for (int i = 0; i < 4400; i++) {
            long revision = root.put("busy", "v");
            var time = betweenWrites();
            if (i < 200) revisions.put(time, revision);
        }
        var refused = new ArrayList<Instant>();
        revisions.forEach((time, revision) -> {
            try {
                assertEquals(revision, root.revisionAt(time, Keys.prefix("busy")));
            } catch (InexactTimeException e) {
                assertTrue(e.earliestRevision() <= revision && revision <= e.latestRevision(), e.getMessage());
                assertEquals(e.earliestRevision(), app.revisionAt(time, Keys.prefix("app/")));
                var changes = root.changes(Keys.all(), e.earliestRevision(), e.latestRevision());
                assertTrue(changes.getFirst().precision().toMillis() > 0);
                refused.add(time);
            }
        });
        assertThrows(InexactTimeException.class, () -> root.revisionAt(refused.getFirst()));
    }

    @Test
    void moreChangesThanOnePage_areAllRead() {
        for (int txn = 0; txn < 11; txn++) {
            var puts = IntStream.range(0, 100)
                    .mapToObj(i -> Op.put("many/" + i, "v"))
                    .toArray(Op[]::new);
            root.when().then(puts).commit();
        }
        assertEquals(1100, root.changes(Keys.prefix("many/"), 0, 0).size());
    }

    @Test
    void compactedTime_throwsCompactedException() {
        root.put("compacted", "1");
        var time = betweenWrites();
        root.compact(root.put("compacted", "2"));
        assertThrows(CompactedException.class, () -> root.revisionAt(time));
    }

    @Test
    void rangeWithoutPermission_isDenied() {
        long revision = root.put("readable/k", "v");
        assertEquals(1, app.changes(Keys.prefix("readable/"), revision - 1, 0).size());
        assertThrows(AccessDeniedException.class, () -> app.changes(Keys.all(), 0, 0));
        assertThrows(AccessDeniedException.class, () -> app.previewUndo(Keys.prefix("readable/"), revision));
        assertThrows(AccessDeniedException.class, () -> app.undo(Keys.prefix("readable/"), revision, revision));
    }

    @Test
    void undoThatRejoinsALeaseOfOtherKeys_isDenied() {
        long lease = root.grantLease(Duration.ofHours(1));
        root.put(Op.put("private", "v").withLease(lease));
        long then = root.put(Op.put("app/leased", "v").withLease(lease)).revision();
        app.delete("app/leased");
        assertThrows(AccessDeniedException.class, () -> app.undo(Keys.key("app/leased"), then, then + 1));
        assertEquals(1, root.undo(Keys.key("app/leased"), then, then + 1).created());
    }

    @Test
    @Tag("slow")
    void undoBeyondTheBackendQuota_failsWithNoSpace(@TempDir Path dir) throws Exception {
        var url = "http://127.0.0.1:" + Ports.free();
        try (var small = ServerUnderTest.ACTD.start(dir, url, Map.of("quota-backend-bytes", "" + (8 << 20)));
                var store = Store.connect(Settings.of(small.url()).withTimeout(Duration.ofSeconds(30)))) {
            long then = 0;
            var value = new byte[1 << 20];
            new Random(1).nextBytes(value);
            for (int i = 0; i < 5; i++) {
                then = store.put(Op.put(Bytes.of("k" + i), Bytes.of(value))).revision();
            }
            long to = then;
            store.delete(Op.delete(Keys.all()));
            var failure = assertThrows(StoreException.class, () -> store.undo(Keys.all(), to, to + 1));
            assertEquals("etcdserver: mvcc: database space exceeded", failure.getMessage());
        }
    }

    @Test
    @Tag("slow")
    void undoTooLargeForOneWrite_isPlannedInStepsWithinTheNamespace() {
        try (var store = Store.connect(app.settings().withNamespace("app/large/"))) {
            long then = 0;
            for (int i = 0; i < 140; i++) then = store.put("k" + i, "x".repeat(1_000_000));
            store.delete(Op.delete(Keys.all()));
            var steps = store.planUndo(Keys.all(), then);
            assertEquals(9, steps.size());
            assertEquals(
                    140,
                    steps.stream().mapToLong(step -> step.preview().created()).sum());
            // The range of the last step ends with the namespace, and that of any other with a key.
            for (var step : TestSize.of(steps.subList(7, 9), steps)) {
                var planned = step.preview();
                assertEquals(
                        planned.created(),
                        store.undo(step.keys(), then, planned.revision()).created());
            }
        }
    }
}
