package io.actd.testkit.check;

import static io.actd.testkit.check.HistoryFixtures.delete;
import static io.actd.testkit.check.HistoryFixtures.put;
import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class KvHashTest {
    /** The test vectors of spec MT-15. */
    @Test
    void hash_matchesSpecificationVectors() {
        MvccModel model = new MvccModel();
        assertEquals(1084519789L, Integer.toUnsignedLong(KvHash.of(model, -1)));
        model.apply(put("foo", "bar"));
        assertEquals(3305255506L, Integer.toUnsignedLong(KvHash.of(model, -1)));
        model.apply(put("foo", "baz"));
        assertEquals(2020292994L, Integer.toUnsignedLong(KvHash.of(model, -1)));
        model.apply(delete("foo"));
        assertEquals(3153096970L, Integer.toUnsignedLong(KvHash.of(model, -1)));
    }
}
