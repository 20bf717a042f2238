package io.actd.grpc.recorded;

import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Users, roles, permissions and tokens behave as in etcd (spec O-2, C-6, TX-20, A-1 to ).
 * The recordings leave out the fields that etcd ignores, which {@code AuthFieldsTest} covers.
 */
@Execution(ExecutionMode.CONCURRENT)
class RecordedAuthTest {
    @TestFactory
    Stream<DynamicTest> authScenarios_matchEtcd() throws Exception {
        return RecordedScenarios.scenarios("auth.jsonl");
    }

    /** Cases in which etcd does not do what a reader would expect. */
    @TestFactory
    @Tag("slow")
    Stream<DynamicTest> authEdgeCases_matchEtcd() throws Exception {
        return RecordedScenarios.scenarios("auth-more.jsonl");
    }
}
