package io.actd.node.extension;

import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Descriptors.FieldDescriptor;
import io.actd.extensions.requestid.ResultCodec;
import io.actd.node.flag.FlagValues;
import io.actd.protocol.Feature;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.requests.RpcMethod;
import io.actd.statemachine.Commands;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.InternalCommand;
import io.actd.statemachine.operation.Operation.Idempotence;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The rules that every command of the log must follow, whether the core or an extension has it. */
class AllCommandsTest {
    static Stream<FieldDescriptor> commands() {
        return InternalRaftRequest.getDescriptor().getOneofs().getFirst().getFields().stream()
                // Only the tests of etcd write this one, in order to stop a member.
                .filter(field -> field.getNumber() != InternalRaftRequest.DOWNGRADE_VERSION_TEST_FIELD_NUMBER);
    }

    private static Command decode(FieldDescriptor field) {
        var entry = InternalRaftRequest.newBuilder();
        entry.setField(field, entry.getField(field));
        var command = Commands.decode(entry.build(), Extensions.state());
        assertNotNull(command, "neither Commands nor a StateExtension decodes " + field.getName());
        return command;
    }

    /**
     * Otherwise the request would be rejected at once while a new cluster decides its version, instead of waiting for
     * that.
     */
    @ParameterizedTest
    @MethodSource("commands")
    void commandOfAClient_hasItsFeatureInItsPolicy(FieldDescriptor field) {
        var command = decode(field);
        var feature = Feature.of(InternalRaftRequest.CommandCase.forNumber(field.getNumber()));
        assertTrue(
                command instanceof InternalCommand || command.policy().feature().level() >= feature.level(),
                "the policy of " + field.getName() + " must name Feature." + feature);
    }

    @ParameterizedTest
    @MethodSource("commands")
    void deduplicatedCommand_hasAResponseThatCanBeKept(FieldDescriptor field) {
        if (decode(field).policy().idempotence() != Idempotence.DEDUPLICATED) return;
        var method = FlagValues.defaultMethods().all().stream()
                .map(RpcMethod::descriptor)
                .filter(each -> each.getInputType().equals(field.getMessageType()))
                .findAny()
                .orElseThrow();
        assertTrue(
                ResultCodec.canKeep(method.getOutputType()),
                "append " + method.getOutputType().getName() + " to ResultCodec.RESPONSES");
    }
}
