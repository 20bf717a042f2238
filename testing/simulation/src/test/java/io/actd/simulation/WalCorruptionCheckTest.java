package io.actd.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Cuts a log of 4 KiB at every byte, and flips each of its bits (track record D12, D15). */
class WalCorruptionCheckTest {
    private static final int BYTES = 4 << 10;

    private final WalCorruptionCheck damage = new WalCorruptionCheck(1, BYTES);

    @Tag("soak")
    @Test
    void logCutAnywhere_startsWithEveryWholeBatch_orIsRefused() {
        var cuts = damage.cuts();
        assertEquals(List.of(), cuts.problems());
        assertTrue(cuts.tried() >= BYTES, () -> "cuts " + cuts.tried());
    }

    @Tag("soak")
    @Test
    void anyBitTurnedOver_isFoundOrHarmless() {
        var flips = damage.flips();
        assertEquals(List.of(), flips.problems());
        assertTrue(flips.detected() + flips.harmless() >= BYTES * 8, flips::toString);
        assertTrue(flips.harmless() * 100 < flips.detected(), flips::toString);
    }
}
