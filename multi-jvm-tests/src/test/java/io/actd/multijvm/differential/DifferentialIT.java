package io.actd.multijvm.differential;

import io.actd.testkit.TestSize;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** etcd and actd return the same responses. For a long run use {@code multi-jvm-tests/scripts/differential-test}. */
class DifferentialIT {
    private static final int STEPS = Integer.getInteger("differential.steps", TestSize.of(1_000, 2_200));

    @ParameterizedTest
    @ValueSource(longs = 1)
    @Tag("slow")
    void randomRequests_getSameResponses(long seed) {
        compare(seed);
    }

    @Tag("nightly")
    @ParameterizedTest
    @ValueSource(longs = {2, 3, 4, 5})
    void moreSeeds_getSameResponses(long seed) {
        compare(seed);
    }

    private static void compare(long seed) {
        DifferentialRun.freshServers(seed, STEPS).difference().ifPresent(Assertions::fail);
    }
}
