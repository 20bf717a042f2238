package io.actd.multijvm.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.client.Await;
import io.actd.testkit.TestSize;
import io.actd.testkit.fault.Cluster;
import io.actd.testkit.fault.Condition;
import io.actd.testkit.fault.Fault;
import java.util.Optional;
import java.util.Random;

/**
 * Real processes and their clients, on which one scenario is played. A write to members that have just started costs
 * far more than a simulated one, so only at {@linkplain TestSize full size} does it wait for all the scenario's writes.
 */
final class LoadedCluster implements Cluster {
    private final FaultCluster members;
    private final Load load;
    private final FaultInjector injector;
    private final long firstTerm;

    LoadedCluster(FaultCluster members, Load load, Random random) {
        this.members = members;
        this.load = load;
        this.injector = new FaultInjector(members, random);
        this.firstTerm = members.term();
    }

    @Override
    public void inject(Fault fault) {
        load.atFullSpeed(() -> injector.inject(fault));
    }

    @Override
    public void heal() {
        injector.heal();
    }

    @Override
    public void await(Condition condition) {
        switch (condition) {
            case Condition.Writes(var count) -> load.awaitWrites(TestSize.of(Math.ceilDiv(count, 3), count));
            case Condition.NoWrites(var time) -> assertTrue(load.writesStallFor(time), "a write was acknowledged");
            case Condition.Elapsed(var time) -> Await.elapse(time);
            case Condition.HealthyLeader() ->
                Await.pollSlowly("a leader without a fault", () -> Optional.of(members.leader())
                        .filter(injector::isHealthy));
            case Condition.SameTerm() -> assertEquals(firstTerm, members.term(), "the term");
        }
    }
}
