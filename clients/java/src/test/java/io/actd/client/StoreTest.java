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
    void a_value_is_written_read_and_deleted() {
        long revision = store.put("a/1", "50");
        var item = store.get("a/1").orElseThrow();
        assertEquals(50, item.asLong());
        assertEquals(revision, item.modRevision());
        assertTrue(store.delete("a/1"));
        assertFalse(store.delete("a/1"));
        assertTrue(store.get("a/1").isEmpty());
        assertEquals(
                "50", store.get(get("a/1").at(revision)).first().orElseThrow().asString());
    }

    @Test
    void a_transaction_goes_one_way_or_the_other() {
        long seen = store.put("stock/7", "12");
        var sale = store.when(key("stock/7").hasModRevision(seen))
                .then(put("stock/7", "11"), put("log/918", "sold"))
                .otherwise(get("stock/7"));
        assertTrue(sale.commit().succeeded());
        var refused = sale.commit();
        assertFalse(refused.succeeded());
        assertEquals(11, refused.got(0).first().orElseThrow().asLong());
    }

    @Test
    void conditions_hold_for_what_they_say() {
        store.put("c/1", "x");
        var item = store.get("c/1").orElseThrow();
        var one = key("c/1");
        for (var holds : new Condition[] {
            one.exists(),
            one.hasValue("x"),
            one.hasVersion(1),
            one.hasLease(0),
            one.hasCreateRevision(item.createRevision()),
            one.isOlderThan(item.modRevision() + 1),
            one.hasValue("y").not(),
            key("c/none").isAbsent(),
            prefix("c/none/").isAbsent()
        }) assertTrue(store.when(holds).commit().succeeded(), holds::toString);
        for (var fails : new Condition[] {
            one.isAbsent(), prefix("c/").isAbsent(), key("c/none").exists()
        }) assertFalse(store.when(fails).commit().succeeded(), fails::toString);
    }

    @Test
    void a_copy_is_of_one_revision_however_long_it_is() {
        for (int i = 0; i < 30; i++) {
            var puts = new Op[100];
            for (int j = 0; j < 100; j++) puts[j] = put("copy/%04d".formatted(i * 100 + j), "v");
            store.when().then(puts).commit();
        }
        var copy = store.copy(prefix("copy/"));
        assertEquals(3000, copy.items().size());
        assertEquals("copy/2999", copy.items().getLast().key().toString());
        var some = store.get(get(prefix("copy/")).limit(7));
        assertEquals(7, some.items().size());
        assertTrue(some.isPartial());
        assertEquals(3000, store.delete(delete(prefix("copy/"))).count());
    }

    @Test
    void a_compacted_revision_is_refused_with_the_oldest_that_is_left() {
        long old = store.put("d", "1");
        store.put("d", "2");
        long kept = store.put("d", "3");
        store.compact(kept);
        var refused = assertThrows(CompactedException.class, () -> store.get(get("d").at(old)));
        assertEquals(kept, refused.revision());
        assertTrue(refused.getStackTrace()[1].getClassName().startsWith("io.actd.client.Store"));
    }

    @Test
    void refusals_come_with_the_text_and_code_of_etcd() {
        var refused = assertThrows(StoreException.class, () -> store.put("", "x"));
        assertEquals("etcdserver: key is not provided", refused.getMessage());
        assertEquals("INVALID_ARGUMENT", refused.status());
        assertThrows(LeaseNotFoundException.class, () -> store.put(new Op.Put(Bytes.of("x"), Bytes.of("x"), 7, false)));
    }

    @Test
    void stages_go_on_where_they_may_block() throws Exception {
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
        var refused = store.async().put("", "x").toCompletableFuture();
        refused.handle((done, failure) -> failure)
                .thenAccept(failure -> assertEquals(StoreException.class, failure.getClass()))
                .get(10, TimeUnit.SECONDS);
    }
}
