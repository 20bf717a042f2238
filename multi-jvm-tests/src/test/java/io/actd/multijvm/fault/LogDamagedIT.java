package io.actd.multijvm.fault;

import io.actd.multijvm.cluster.Cluster;
import io.actd.multijvm.cluster.Member;
import io.actd.multijvm.load.Load;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated
@Tag("soak")
class LogDamagedIT {
    @RegisterExtension
    final Cluster cluster = new Cluster();

    // track record D12, D15: a member never cuts its log silently and never votes with damaged state
    @Test
    void oneBitOfAFollowersLog_isNoticed_andTheMemberReplacedWithoutAnOperator() {
        Load load = cluster.start(3).load().awaitWrites(300);
        Member damaged = cluster.followers().get(0);
        damaged.kill();
        damaged.flipBitInLog();
        damaged.tellsOfItsLog_andIsReplaced();
        load.awaitWrites(200);
    }
}
