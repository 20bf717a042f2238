package io.actd.grpc.recorded;

import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** JSON over HTTP as etcd's gateway speaks it (spec wire.md §8, §9). */
@Execution(ExecutionMode.CONCURRENT)
class RecordedGatewayTest {
    @TestFactory
    Stream<DynamicTest> gatewayScenarios_matchEtcd() throws Exception {
        return RecordedScenarios.scenarios("gateway.jsonl", HttpReplayer::replay);
    }

    /** Cases in which etcd does not do what a reader would expect, and one that waits for several timeouts. */
    @TestFactory
    @Tag("slow")
    Stream<DynamicTest> gatewayEdgeCases_matchEtcd() throws Exception {
        return RecordedScenarios.scenarios("gateway-more.jsonl", HttpReplayer::replay);
    }
}
