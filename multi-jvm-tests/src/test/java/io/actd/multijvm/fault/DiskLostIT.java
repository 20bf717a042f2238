package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.Cluster;
import io.actd.multijvm.cluster.Member;
import io.actd.multijvm.cluster.TimeBound;
import io.actd.multijvm.load.Load;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated
@Tag("soak")
class DiskLostIT {
    @RegisterExtension
    final Cluster cluster = new Cluster();

    // docs/lost-disks.md
    @Test
    void lostUnderLoad_memberIsStartedAgain_andVotesWithoutAnOperator() {
        Load load = cluster.start(3).load().probe();
        SplittableRandom random = new SplittableRandom(Cluster.seed());
        TimeBound writes = TimeBound.writesAreBackWithin(Duration.ofSeconds(2));
        TimeBound vote = TimeBound.votesWithin(Duration.ofSeconds(10));
        for (int i = 0; i < Cluster.times(3); i++) {
            List<Member> members = cluster.members();
            Member hit = members.get(random.nextInt(members.size()));
            writes.measure(load, () -> vote.took(hit.loseDisk()));
        }
        writes.check();
        vote.check();
    }
}
