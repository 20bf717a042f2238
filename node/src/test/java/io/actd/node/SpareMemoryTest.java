package io.actd.node;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class SpareMemoryTest {
    private static final long MIB = 1 << 20;

    @Test
    void little_waitsForAQuietMoment() {
        assertTrue(SpareMemory.isWorthIt(30 * MIB, 14 * MIB, true, 1));
        assertFalse(SpareMemory.isWorthIt(30 * MIB, 14 * MIB, false, 200));
    }

    @Test
    void busyMember_isStoppedRarely() {
        assertTrue(SpareMemory.isWorthIt(30 * MIB, 30 * MIB, false, 200));
        assertFalse(SpareMemory.isWorthIt(30 * MIB, 300 * MIB, false, 1));
    }

    @Test
    void floodOfGarbage_isCollectedSooner() {
        assertTrue(SpareMemory.isWorthIt(30 * MIB, 150 * MIB, false, 10));
        assertFalse(SpareMemory.isWorthIt(30 * MIB, 30 * MIB, false, 20));
    }

    @Test
    void nearlyNothing_isLeft() {
        assertFalse(SpareMemory.isWorthIt(30 * MIB, MIB, true, 200));
    }

    @Test
    void muchThatLives_isNotStoppedFor() {
        assertFalse(SpareMemory.isWorthIt(1000 * MIB, 900 * MIB, true, 200));
    }
}
