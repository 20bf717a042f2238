package io.actd.grpc.recorded;

import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.parallel.Isolated;

/** All requests that Patroni sends to etcd's gateway. */
@Isolated("its leases expire after two seconds")
class RecordedPatroniTest {
    @TestFactory
    Stream<DynamicTest> patroniRequests_matchEtcd() throws Exception {
        return RecordedScenarios.scenarios("patroni.jsonl", HttpReplayer::replay);
    }
}
