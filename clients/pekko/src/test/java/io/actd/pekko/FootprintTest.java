package io.actd.pekko;

import static io.actd.client.Keys.key;
import static io.actd.client.Keys.prefix;
import static io.actd.client.Op.delete;
import static io.actd.client.Op.get;
import static io.actd.client.Op.put;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.client.Keys;
import io.actd.client.Op;
import java.util.List;
import org.junit.jupiter.api.Test;

class FootprintTest {
    private static void assertOverlap(boolean expected, Op one, Op other) {
        assertEquals(expected, new Footprint(one).overlaps(new Footprint(other)), one + " and " + other);
        assertEquals(expected, new Footprint(other).overlaps(new Footprint(one)), other + " and " + one);
    }

    @Test
    void keysAndRanges_overlapOnlyIfTheyShareAKey() {
        assertOverlap(true, put("a", ""), delete("a"));
        assertOverlap(false, put("a", ""), put("ab", ""));
        assertOverlap(true, delete(prefix("a")), put("ab", ""));
        assertOverlap(false, delete(prefix("a")), put("b", ""));
        assertOverlap(true, delete(Keys.all()), put("z", ""));
        assertOverlap(true, put("log/", "").withSequentialKey(), delete("log/0000000000000000007"));
    }

    @Test
    void transaction_coversItsConditionsAndBothBranches() {
        var nested = new Op.Txn(List.of(), List.of(put("b", "")), List.of());
        var txn = new Op.Txn(List.of(key("x").exists()), List.of(get(prefix("m")), get("m1")), List.of(nested));
        for (var key : List.of("x", "m2", "b")) assertOverlap(true, txn, put(key, ""));
        assertOverlap(false, txn, new Op.Txn(List.of(), List.of(put("y", ""), put("a", ""), put("n", "")), List.of()));
    }
}
