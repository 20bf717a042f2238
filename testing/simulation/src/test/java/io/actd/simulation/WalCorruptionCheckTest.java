package io.actd.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.testkit.TestSize;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Truncates a WAL at every byte, and flips each of its bits (track record D12, D15). */
class WalCorruptionCheckTest {
    private static final int BYTES = TestSize.of(2, 4) << 10;

    private final WalCorruptionCheck check = new WalCorruptionCheck(1, BYTES);

    @Tag("slow")
    @Test
    void walTruncatedAnywhere_recoversCompleteBatchesOrIsRejected() {
        var truncations = check.checkTruncations();
        assertEquals(List.of(), truncations.problems());
        assertTrue(truncations.tried() >= BYTES, () -> "truncations " + truncations.tried());
    }

    @Tag("slow")
    @Test
    void anyBitFlipped_isDetectedOrHarmless() {
        var flips = check.checkBitFlips();
        assertEquals(List.of(), flips.problems());
        assertTrue(flips.detected() + flips.harmless() >= BYTES * 8, flips::toString);
        assertTrue(flips.harmless() * 100 < flips.detected(), flips::toString);
    }
}
