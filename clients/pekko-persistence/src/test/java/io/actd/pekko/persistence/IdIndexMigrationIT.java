package io.actd.pekko.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.client.Bytes;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Store;
import io.actd.junit5.ActdTest;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;

@ActdTest
class IdIndexMigrationIT {
    private static final JournalKeys KEYS = new JournalKeys("pekko/");

    @Test
    void journalOfSeveralPages_everyEntityIsIndexedAndTheScanIsNotRepeated(Store store) {
        var puts = new ArrayList<Op>();
        for (int sequence = 1; sequence <= 2500; sequence++) {
            puts.add(Op.put(KEYS.events("entity-1").at(sequence), Bytes.EMPTY));
        }
        for (int sequence = 0; sequence <= 1; sequence++) {
            for (int i = 0; i < 1200; i++) {
                puts.add(Op.put(KEYS.highest("entity-" + i).from(), Bytes.of(JournalKeys.hex(sequence))));
            }
        }
        for (int from = 0; from < puts.size(); from += 100) {
            var batch = puts.subList(from, Math.min(from + 100, puts.size()));
            store.when().then(batch.toArray(Op[]::new)).commit();
        }

        new IdIndexMigration(store.async(), KEYS, new KeyFeed(store))
                .run()
                .toCompletableFuture()
                .join();

        assertEquals(
                1200, store.get(Op.get(Keys.prefix(KEYS.idIndex())).countOnly()).count());
        assertTrue(store.get(Op.get(KEYS.idIndexComplete())).first().isPresent());
    }
}
