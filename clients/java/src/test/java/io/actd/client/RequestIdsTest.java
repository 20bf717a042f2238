package io.actd.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.Message;
import io.actd.node.flag.FlagValues;
import io.actd.protocol.api.TxnRequest;
import io.actd.requests.Caller;
import io.actd.requests.RpcMethod;
import io.actd.requests.service.RpcMethods;
import io.actd.statemachine.operation.Operation.Idempotence;
import io.grpc.MethodDescriptor;
import org.junit.jupiter.api.Test;

/** The client sends a request ID with the methods that the server deduplicates. */
class RequestIdsTest {
    @Test
    void methodsWithAnId_areThoseThatTheServerDeduplicates() {
        var deduplicated = FlagValues.defaultMethods().all().stream()
                .filter(RequestIdsTest::isDeduplicated)
                .map(method -> method.descriptor().getName());
        assertEquals(
                deduplicated.sorted().toList(),
                RequestIds.METHODS.stream()
                        .map(MethodDescriptor::getBareMethodName)
                        .sorted()
                        .toList());
    }

    private static <Q extends Message> boolean isDeduplicated(RpcMethod<Q> method) {
        var write = TxnRequest.newBuilder();
        write.addSuccessBuilder().getRequestPutBuilder(); // an empty txn only reads
        var operation = method == RpcMethods.TXN
                ? RpcMethods.TXN.operation().apply(write.build(), Caller.MEMBER)
                : method.operation().apply(method.prototype(), Caller.MEMBER);
        return operation.policy().idempotence() == Idempotence.DEDUPLICATED;
    }
}
