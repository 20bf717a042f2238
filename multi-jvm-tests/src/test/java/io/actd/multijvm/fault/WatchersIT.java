package io.actd.multijvm.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.load.ManyWatchers;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

@Order(Integer.MAX_VALUE) // needs processes of its own
@Tag("soak")
@Isolated
class WatchersIT {
    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // track record W12
    @Test
    void thousandOfTenThousandWatchersStall_allSeeEveryEventOnce() {
        cluster.dedicated().start(3);
        try (ManyWatchers watchers = new ManyWatchers(cluster.members(), 10_000, 1_000)) {
            watchers.putFor(Duration.ofSeconds(2));
            watchers.stopReading();
            watchers.putFor(Duration.ofSeconds(10));
            watchers.resumeReading();
            assertEquals(List.of(), watchers.problems());
        }
    }
}
