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
    void tenThousandWatchers_aThousandStopReading_allSeeEverythingOnce() {
        cluster.alone().start(3);
        try (ManyWatchers crowd = new ManyWatchers(cluster.members(), 10_000, 1_000)) {
            crowd.putFor(Duration.ofSeconds(2));
            crowd.stopReading();
            crowd.putFor(Duration.ofSeconds(10));
            crowd.readOn();
            assertEquals(List.of(), crowd.problems());
        }
    }
}
