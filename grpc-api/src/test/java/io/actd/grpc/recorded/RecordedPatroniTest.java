package io.actd.grpc.recorded;

import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** All requests that Patroni sends to etcd's gateway. */
@Execution(ExecutionMode.CONCURRENT)
class RecordedPatroniTest {
    @TestFactory
    Stream<DynamicTest> patroniRequests_matchEtcd() throws Exception {
        return RecordedScenarios.scenarios("patroni.jsonl", HttpReplayer::replay);
    }
}
