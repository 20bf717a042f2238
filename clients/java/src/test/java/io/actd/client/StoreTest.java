package io.actd.client;

import static io.actd.client.Keys.key;
import static io.actd.client.Keys.prefix;
import static io.actd.client.Op.delete;
import static io.actd.client.Op.get;
import static io.actd.client.Op.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.testkit.Polling;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Reads, writes and transactions. */
class StoreTest extends ServerTest {
    @Test
    void callThatOnlyActdHas_saysSoAgainstEtcd() {
        long revision = store.put("only-actd", "v");
        if (target == ServerUnderTest.ACTD) {
            assertEquals(
                    1, store.changes(Keys.key("only-actd"), revision - 1, 0).size());
        } else {
            var failure = assertThrows(StoreException.class, () -> store.changes(Keys.key("only-actd"), 0, 0));
            assertTrue(failure.getMessage().startsWith("this call needs an actd server"), failure.getMessage());
        }
    }

    @Test
    void putGetDelete_roundTrips() {
        long revision = store.put("a/1", "50");
        var keyValue = store.get("a/1").orElseThrow();
        assertEquals(50, keyValue.asLong());
        assertEquals(revision, keyValue.modRevision());
        assertTrue(store.delete("a/1"));
        assertFalse(store.delete("a/1"));
        assertTrue(store.get("a/1").isEmpty());
        assertEquals(
                "50", store.get(get("a/1").at(revision)).first().orElseThrow().asString());
    }

    @Test
    void putWithTtlAndSequentialKey_worksOnlyWithActd() {
        var job = put("jobs/", "v").withSequentialKey().withTtl(Duration.ofMillis(90_500));
        try (var shop = Store.connect(store.settings().withNamespace("shop/"))) {
            assertThrows(
                    IllegalArgumentException.class,
                    () -> shop.when().then(job, put("plain", "v")).commit());
            if (target == ServerUnderTest.ETCD) {
                var rejected = assertThrows(StoreException.class, () -> shop.put(job));
                assertTrue(rejected.getMessage().endsWith("they need actd"), rejected::getMessage);
                assertEquals(0, shop.get(get(prefix("jobs/"))).count());
                return;
            }
            var first = shop.put(job);
            assertEquals("jobs/%019d".formatted(first.revision()), first.key().toString());
            long lease = store.get("shop/" + first.key()).orElseThrow().lease();
            assertEquals(
                    Duration.ofSeconds(91), store.lease(lease).orElseThrow().grantedTtl());

            var keys = new ArrayList<>(List.of(first.key()));
            for (var result : shop.when(key("none").exists())
                    .then(job)
                    .otherwise(job, job)
                    .commit()
                    .results()) {
                keys.add(((Result.PutResult) result).key());
            }
            assertEquals(
                    keys,
                    shop.getAll(prefix("jobs/")).keyValues().stream()
                            .map(KeyValue::key)
                            .toList());
            assertEquals(3, shop.delete(delete(prefix("jobs/"))).count());
            assertTrue(store.lease(lease).isEmpty());
        }
    }

    @Test
    void transaction_runsThenOrOtherwise() {
        long seen = store.put("stock/7", "12");
        var sale = store.when(key("stock/7").hasModRevision(seen))
                .then(put("stock/7", "11"), put("log/918", "sold"))
                .otherwise(get("stock/7"));
        assertTrue(sale.commit().succeeded());
        var rejected = sale.commit();
        assertFalse(rejected.succeeded());
        assertEquals(11, rejected.getResult(0).first().orElseThrow().asLong());
    }

    @Test
    void conditions_evaluateAsDocumented() {
        store.put("c/1", "x");
        var keyValue = store.get("c/1").orElseThrow();
        var one = key("c/1");
        for (var holds : new Condition[] {
            one.exists(),
            one.hasValue("x"),
            one.hasVersion(1),
            one.hasLease(0),
            one.hasCreateRevision(keyValue.createRevision()),
            one.isOlderThan(keyValue.modRevision() + 1),
            one.hasValue("y").not(),
            key("c/none").isAbsent(),
            prefix("c/none/").isAbsent()
        }) {
            assertTrue(store.when(holds).commit().succeeded(), holds::toString);
        }
        for (var fails : new Condition[] {
            one.isAbsent(), prefix("c/").isAbsent(), key("c/none").exists()
        }) {
            assertFalse(store.when(fails).commit().succeeded(), fails::toString);
        }
    }

    @Test
    void getAllOverSeveralPages_returnsEveryKey() {
        for (int i = 0; i < 30; i++) {
            var puts = new Op[100];
            for (int j = 0; j < 100; j++) puts[j] = put("pages/%04d".formatted(i * 100 + j), "v");
            store.when().then(puts).commit();
        }
        var snapshot = store.getAll(prefix("pages/"));
        assertEquals(3000, snapshot.keyValues().size());
        assertEquals("pages/2999", snapshot.keyValues().getLast().key().toString());
        var some = store.get(get(prefix("pages/")).limit(7));
        assertEquals(7, some.keyValues().size());
        assertTrue(some.hasMore());
        assertEquals(3000, store.delete(delete(prefix("pages/"))).count());
    }

    @Test
    void readAtCompactedRevision_reportsCompactRevision() {
        long old = store.put("d", "1");
        store.put("d", "2");
        long kept = store.put("d", "3");
        store.compact(kept);
        // The client looks the revision up with a short timeout, and reports 0 if a busy host exceeds it.
        var rejected = Polling.await("the revision is known", Duration.ofSeconds(30), () -> Optional.of(
                        assertThrows(CompactedException.class, () -> store.get(get("d").at(old))))
                .filter(compacted -> compacted.revision() != 0));
        assertEquals(kept, rejected.revision());
        assertTrue(rejected.getStackTrace()[1].getClassName().startsWith("io.actd.client.Store"));
    }

    @Test
    void rejectedRequest_hasEtcdTextAndCode() {
        var rejected = assertThrows(StoreException.class, () -> store.put("", "x"));
        assertEquals("etcdserver: key is not provided", rejected.getMessage());
        assertEquals("INVALID_ARGUMENT", rejected.status());
        assertThrows(LeaseNotFoundException.class, () -> store.put(new Op.Put(Bytes.of("x"), Bytes.of("x"), 7, false)));
    }

    @Test
    void dependentStages_runOnVirtualThreads() throws Exception {
        Thread caller = Thread.currentThread();
        Thread next;
        do { // A stage that is added after the response runs on the calling thread.
            next = store.async()
                    .put("e", "1")
                    .thenApply(revision -> {
                        assertEquals("1", store.get("e").orElseThrow().asString());
                        return Thread.currentThread();
                    })
                    .toCompletableFuture()
                    .get(60, TimeUnit.SECONDS);
        } while (next == caller);
        assertTrue(next.isVirtual());
        var rejected = store.async().put("", "x").toCompletableFuture();
        rejected.handle((done, failure) -> failure)
                .thenAccept(failure -> assertEquals(StoreException.class, failure.getClass()))
                .get(60, TimeUnit.SECONDS);
    }

    @Test
    void negatedCondition_hasOppositeResult() {
        long revision = store.put("not/1", "x");
        var conditions = new ArrayList<Condition>();
        for (var keys : List.of(key("not/1"), key("not/none"), prefix("not/"), prefix("not/none/"))) {
            conditions.addAll(List.of(keys.exists(), keys.isAbsent()));
        }
        for (long bound = revision - 1; bound <= revision + 1; bound++) {
            conditions.add(key("not/1").isOlderThan(bound));
        }
        for (var condition : conditions) {
            boolean holds = store.when(condition).commit().succeeded();
            assertEquals(!holds, store.when(condition.not()).commit().succeeded(), condition::toString);
            assertEquals(holds, store.when(condition.not().not()).commit().succeeded(), condition::toString);
        }
        assertThrows(IllegalStateException.class, prefix("not/").isOlderThan(revision)::not);
    }

    @Test
    void everyOrder_sortsByItsField() {
        for (var write : List.of("b0", "c0", "a0", "a0", "a2", "c1", "b0", "b0", "b3", "c1")) {
            store.put("sort/" + write.charAt(0), write.substring(1));
        }
        var expected = Map.of(
                Op.Order.KEY,
                "abc",
                Op.Order.KEY_DESCENDING,
                "cba",
                Op.Order.OLDEST_FIRST,
                "bca",
                Op.Order.NEWEST_FIRST,
                "acb",
                Op.Order.VALUE,
                "cab",
                Op.Order.VALUE_DESCENDING,
                "bac");
        expected.forEach((order, keys) -> assertEquals(keys, sorted(order), order::name));
        store.put("sort/a", "");
        store.put("sort/a", "");
        store.put("sort/b", "");
        store.put("sort/b", "");
        store.put("sort/c", "");
        store.put("sort/b", "");
        store.put("sort/a", "");
        assertEquals("cba", sorted(Op.Order.MOD_REVISION));
        assertEquals("abc", sorted(Op.Order.MOD_REVISION_DESCENDING));
        assertEquals("cab", sorted(Op.Order.VERSION));
        assertEquals("bac", sorted(Op.Order.VERSION_DESCENDING));
    }

    private String sorted(Op.Order order) {
        return store.get(get(prefix("sort/")).order(order)).keyValues().stream()
                .map(keyValue -> keyValue.key().substring("sort/".length()).toString())
                .collect(Collectors.joining());
    }

    @Test
    void grantedLease_holdsKeysUntilRevoked() {
        long lease = store.grantLease(Duration.ofMillis(599_001));
        store.put(put("leased", "x").withLease(lease));
        var info = store.async().lease(lease).toCompletableFuture().join().orElseThrow();
        assertEquals(Duration.ofMinutes(10), info.grantedTtl());
        assertEquals(List.of(Bytes.of("leased")), info.keys());
        assertEquals(Duration.ofMinutes(10), store.renewLease(lease));
        assertTrue(store.leases().contains(lease));
        store.revokeLease(lease);
        store.revokeLease(lease);
        assertTrue(store.get("leased").isEmpty());
        assertTrue(store.lease(lease).isEmpty());
        assertThrows(LeaseNotFoundException.class, () -> store.renewLease(lease));
        assertThrows(IllegalArgumentException.class, () -> store.grantLease(Duration.ZERO));
    }

    @Test
    @Tag("slow")
    void grantedLease_expiresWhileClientRuns() throws Exception {
        var listener = new WatchTest.RecordingListener();
        try (var watch = store.watch("expiring", listener)) {
            store.put(put("expiring", "x").withLease(store.grantLease(Duration.ofSeconds(5))));
            assertEquals("expiring=x", listener.next());
            assertEquals("expiring=gone", listener.next());
        }
    }

    @Test
    void namespace_confinesEveryOperation() throws Exception {
        long lease = store.grantLease(Duration.ofMinutes(10));
        store.when()
                .then(put("ns.", "before"), put("ns0", "after").withLease(lease))
                .commit();
        var changes = new LinkedBlockingQueue<Change>();
        try (var inner = Store.connect(store.settings().withNamespace("ns/"));
                var watch = inner.watchWithPrevious(Keys.all(), 0, changes::add)) {
            var a = Bytes.of("a");
            inner.put("a", "1");
            assertEquals("1", store.get("ns/a").orElseThrow().asString());
            assertEquals(
                    a,
                    inner.put(put("a", "2").withLease(lease).withPrevious())
                            .previous()
                            .key());
            assertEquals(List.of(a), inner.lease(lease).orElseThrow().keys());
            assertEquals(a, changes.poll(30, TimeUnit.SECONDS).key());
            assertEquals(a, changes.poll(30, TimeUnit.SECONDS).previous().key());

            var nested = new Op.Txn(List.of(key("a").isAbsent()), List.of(), List.of(put("b", "3"), get("a")));
            var txn = inner.when(key("a").hasValue("2")).then(nested).commit();
            assertEquals(
                    a,
                    ((Result.TxnResult) txn.results().getFirst())
                            .getResult(1)
                            .first()
                            .orElseThrow()
                            .key());
            assertEquals(2, inner.getAll(Keys.all()).count());
            assertThrows(StoreException.class, () -> inner.put("", "x"));
            var deleted = inner.delete(delete(Keys.all()).withPrevious()).previous();
            assertEquals(
                    List.of(a, Bytes.of("b")),
                    deleted.stream().map(KeyValue::key).toList());
        }
        assertEquals(2, store.get(get(prefix("ns"))).count());
    }

    @Test
    void interceptor_seesEachRequestOnCallingThread() throws Exception {
        var seen = new LinkedBlockingQueue<String>();
        var caller = Thread.currentThread();
        var settings = store.settings()
                .withInterceptor((method, headers) -> {
                    throw new IllegalStateException("a failing interceptor must not affect the request");
                })
                .withInterceptor((method, headers) -> {
                    assertEquals(caller, Thread.currentThread());
                    return (status, elapsed) -> seen.add(method + " " + status);
                });
        try (var observed = Store.connect(settings)) {
            observed.async().get("observed");
            assertEquals("etcdserverpb.KV/Range OK", seen.poll(30, TimeUnit.SECONDS));
            assertThrows(StoreException.class, () -> observed.put("", "x"));
            assertEquals("etcdserverpb.KV/Put INVALID_ARGUMENT", seen.poll(30, TimeUnit.SECONDS));
        }
    }
}
