package io.actd.grpc.recorded;

import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Locks and elections behave as in etcd (spec LK-1 to LK-10, EL-1 to EL-9). */
@Execution(ExecutionMode.CONCURRENT)
class RecordedLocksTest {
    @TestFactory
    Stream<DynamicTest> lockAndElectionScenarios_matchEtcd() throws Exception {
        return RecordedScenarios.scenarios("lock-election.jsonl");
    }
}
