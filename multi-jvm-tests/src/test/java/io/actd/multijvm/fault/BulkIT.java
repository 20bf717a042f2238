package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.Cluster;
import io.actd.multijvm.cluster.Member;
import io.actd.multijvm.load.Load;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

@Order(Integer.MAX_VALUE) // needs processes of its own
@Tag("soak")
@Isolated
class BulkIT {
    @RegisterExtension
    final Cluster cluster = new Cluster();

    // track record D18: many operations and a short log in memory; a member that was down catches up from disk
    @Test
    void requestsOfAllKindsByTheThousand_whileMembersComeAndGo() {
        Load load = cluster.alone()
                .start(3, "--snapshot-count=5000", "--snapshot-catchup-entries=1000")
                .load()
                .bulk(50, Cluster.times(14_000));
        Member away = cluster.followers().get(0);
        away.kill();
        load.awaitWrites(10_000);
        away.restart();
        cluster.moveLeader(away);
        load.awaitWrites(1_000);
        Member slow = cluster.leader();
        slow.pause();
        load.awaitWrites(1_000);
        slow.resume();
        load.awaitBulk();
    }
}
