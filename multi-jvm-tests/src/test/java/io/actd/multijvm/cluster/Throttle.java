package io.actd.multijvm.cluster;

import com.google.common.util.concurrent.Uninterruptibles;
import io.actd.testkit.TestSize;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;

/**
 * Slows the clients down, except while the test injects a fault or waits for their writes. Clients at full speed would
 * take the processors from the members that start. At {@linkplain TestSize full size} they are never slowed down.
 */
final class Throttle {
    private static final boolean ENABLED = TestSize.of(true, false);

    private static final Duration PAUSE = Duration.ofSeconds(10);

    private volatile CountDownLatch open = new CountDownLatch(1);

    /** Waits for several seconds, or until the clients may run at full speed. */
    void pause() {
        if (ENABLED) Uninterruptibles.awaitUninterruptibly(open, PAUSE);
    }

    /** Lets the clients run at full speed during these steps. Only the test's thread may call it. */
    void atFullSpeed(Runnable steps) {
        open.countDown();
        try {
            steps.run();
        } finally {
            open = new CountDownLatch(1);
        }
    }
}
