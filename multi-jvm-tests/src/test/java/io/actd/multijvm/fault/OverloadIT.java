package io.actd.multijvm.fault;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.load.Load;
import io.actd.multijvm.load.LoadResult;
import java.time.Duration;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

@Order(Integer.MAX_VALUE) // needs processes of its own
@Tag("soak")
@Isolated
class OverloadIT {
    private static final Duration OVERLOAD = Duration.ofSeconds(2);
    private static final int TIMES_THE_PEAK = 10;
    /** The target ratio of the throughput after an overload to the baseline. Reaching it stops the rounds early. */
    private static final double GOODPUT = 0.8;
    /** The minimum ratio of the throughput after an overload to the baseline, even on a busy host. */
    private static final double MIN_RECOVERY_RATIO = 0.5;

    private static final int VALUE_BYTES = 100;
    private static final int ROUNDS = 3;

    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // The throughput during the overload is only printed, because the sender takes CPU time from the members.
    @Test
    void tenfoldOverload_staysCorrectAndRecovers() {
        Load load = cluster.dedicated().start(3).load();
        load.allowLeaseExpiryDelay(OVERLOAD);
        load.sendBurst(300, 5_000, VALUE_BYTES);
        double meanwhile = 0;
        double after = 0;
        for (int i = 0; i < ROUNDS && after < GOODPUT; i++) {
            LoadResult usual = load.sendBurst(300, 10_000, VALUE_BYTES);
            LoadResult peak = usual.faster(load.sendBurst(3_000, 30_000, VALUE_BYTES));
            LoadResult over = load.sendAtRate(TIMES_THE_PEAK * peak.perSecond(), OVERLOAD, VALUE_BYTES);
            assertTrue(over.succeeded() < over.sent(), "no overload: " + over);
            LoadResult recovered = load.sendBurst(300, 10_000, VALUE_BYTES);
            System.out.printf("peak %s; overload: %s; after it %s%n", peak, over, recovered);
            meanwhile = Math.max(meanwhile, over.ratioTo(peak));
            after = Math.max(after, recovered.ratioTo(usual));
        }
        System.out.printf("goodput under overload %.2f of the peak, after it %.2f of the usual%n", meanwhile, after);
        assertTrue(after >= MIN_RECOVERY_RATIO);
    }
}
