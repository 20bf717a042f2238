package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.Cluster;
import io.actd.multijvm.cluster.Member;
import io.actd.multijvm.cluster.TimeBound;
import io.actd.multijvm.load.Load;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated
class LeaderKilledIT {
    @RegisterExtension
    final Cluster cluster = new Cluster();

    // track record D1, R2, R3, L6
    @Test
    void killedUnderLoad_anotherTakesOver_andItComesBack() {
        Load load = cluster.start(3).load().probe();
        TimeBound bound = TimeBound.writesAreBackWithin(Duration.ofSeconds(2));
        for (int i = 0; i < Cluster.times(2) || bound.wantsMoreThan(i); i++) {
            Member killed = cluster.leader();
            bound.measure(load, killed::kill);
            killed.restart();
            load.awaitWrites(200);
        }
        bound.check();
    }
}
