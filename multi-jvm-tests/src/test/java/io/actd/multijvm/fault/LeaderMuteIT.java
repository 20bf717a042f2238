package io.actd.multijvm.fault;

import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.actd.multijvm.cluster.Cluster;
import io.actd.multijvm.cluster.Member;
import io.actd.multijvm.cluster.TimeBound;
import io.actd.multijvm.load.Load;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

@Tag("soak")
@Isolated
class LeaderMuteIT {
    @RegisterExtension
    final Cluster cluster = new Cluster();

    // one-way cut: the leader receives messages, but the others receive none from it
    @Test
    void nothingTheLeaderSaysArrives_anotherTakesOver() {
        Load load = cluster.start(3).load().probe();
        TimeBound bound = TimeBound.writesAreBackWithin(Duration.ofSeconds(2)); // 2 × election timeout
        for (int i = 0; i < Cluster.times(1) || bound.wantsMoreThan(i); i++) {
            Member old = cluster.leader();
            bound.measure(load, () -> cluster.isolateOutbound(old));
            assertNotEquals(old, cluster.leader());
            cluster.heal();
            load.awaitWrites(200);
        }
        load.awaitLeasesEnded(3);
        bound.check();
    }
}
