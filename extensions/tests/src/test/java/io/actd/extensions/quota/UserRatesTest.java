package io.actd.extensions.quota;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.protocol.extension.RoleQuota;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class UserRatesTest {
    private static final long MILLI = 1_000_000;

    private final UserRates rates = new UserRates(0);
    private final RoleQuota limits = RoleQuota.newBuilder()
            .setMaxRequestsPerSecond(4)
            .setMaxWritesPerSecond(2)
            .setMaxWriteBytesPerSecond(1000)
            .build();

    private static UserRates.Exceeded exceeded(String unit, long millis) {
        return new UserRates.Exceeded(unit + " per second", Duration.ofMillis(millis));
    }

    @Test
    void burst_getsTheTokensOfOneSecondAndRejectionsTakeNone() {
        long now = 60_000 * MILLI;
        for (int i = 0; i < 2; i++) assertNull(rates.tryAcquire(limits, true, 1, now));
        assertEquals(exceeded("2 writes", 500), rates.tryAcquire(limits, true, 1, now));
        for (int i = 0; i < 2; i++) assertNull(rates.tryAcquire(limits, false, 1, now));
        assertEquals(exceeded("4 requests", 250), rates.tryAcquire(limits, false, 1, now));
        assertEquals(exceeded("2 writes", 500), rates.tryAcquire(limits, true, 1, now));
        assertNull(rates.tryAcquire(limits, true, 1, now + 500 * MILLI));
    }

    @Test
    void userInDebt_isRestedOnlyOnceItIsPaid() {
        assertNull(rates.tryAcquire(limits, true, 5000, 0));

        assertFalse(rates.isRested(4999 * MILLI));
        assertTrue(rates.isRested(5001 * MILLI));
    }

    @Test
    void writeLargerThanTheRate_passesAndDelaysTheNext() {
        assertNull(rates.tryAcquire(limits, true, 5000, 0));

        assertEquals(exceeded("1000 written bytes", 4100), rates.tryAcquire(limits, true, 100, 0));
        assertNull(rates.tryAcquire(limits, false, 100, 0));
    }
}
