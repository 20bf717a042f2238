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

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Reads, writes and transactions. */
class StoreTest extends ServerTest {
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
        }) assertTrue(store.when(holds).commit().succeeded(), holds::toString);
        for (var fails : new Condition[] {
            one.isAbsent(), prefix("c/").isAbsent(), key("c/none").exists()
        }) assertFalse(store.when(fails).commit().succeeded(), fails::toString);
    }

    @Test
    void getAllOverSeveralPages_returnsEveryKey() {
        for (int i = 0; i < 30; i++) {
            var puts = new Op[100];
            for (int j = 0; j < 100; j++) puts[j] = put("copy/%04d".formatted(i * 100 + j), "v");
            store.when().then(puts).commit();
        }
        var snapshot = store.getAll(prefix("copy/"));
        assertEquals(3000, snapshot.keyValues().size());
        assertEquals("copy/2999", snapshot.keyValues().getLast().key().toString());
        var some = store.get(get(prefix("copy/")).limit(7));
        assertEquals(7, some.keyValues().size());
        assertTrue(some.hasMore());
        assertEquals(3000, store.delete(delete(prefix("copy/"))).count());
    }

    @Test
    void readAtCompactedRevision_reportsCompactRevision() {
        long old = store.put("d", "1");
        store.put("d", "2");
        long kept = store.put("d", "3");
        store.compact(kept);
        var rejected = assertThrows(CompactedException.class, () -> store.get(get("d").at(old)));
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
                    .get(10, TimeUnit.SECONDS);
        } while (next == caller);
        assertTrue(next.isVirtual());
        var rejected = store.async().put("", "x").toCompletableFuture();
        rejected.handle((done, failure) -> failure)
                .thenAccept(failure -> assertEquals(StoreException.class, failure.getClass()))
                .get(10, TimeUnit.SECONDS);
    }
}
