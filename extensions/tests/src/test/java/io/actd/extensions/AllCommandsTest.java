package io.actd.extensions;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Message;
import io.actd.node.flag.FlagValues;
import io.actd.protocol.Feature;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.option.Options;
import io.actd.requests.RpcMethod;
import io.actd.statemachine.Commands;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Operation.Idempotence;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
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
                command instanceof Command.Internal
                        || command.policy().feature().level() >= feature.level(),
                "the policy of " + field.getName() + " must name Feature." + feature);
    }

    @ParameterizedTest
    @MethodSource("commands")
    void commandThatEtcdLacks_namesItsFeature(FieldDescriptor field) {
        assertEquals(
                field.getNumber() >= 200 && field.getNumber() < 300,
                field.getOptions().hasExtension(Options.feature),
                "the option feature of " + field.getName());
    }

    /** Clients decide by the option whether they send a request ID, and members by the policy whether it counts. */
    @ParameterizedTest
    @MethodSource("commands")
    void deduplicatedCommand_hasAResponseThatCanBeKept(FieldDescriptor field) {
        var command = decode(field);
        var response = methods()
                .filter(each -> each.getInputType().equals(field.getMessageType()))
                .map(MethodDescriptor::getOutputType)
                .filter(type -> type.getOptions().hasExtension(Options.resultNumber))
                .findAny();
        assertEquals(
                command.policy().idempotence() == Idempotence.DEDUPLICATED,
                response.isPresent(),
                "the option result_number of the response to " + field.getName());
        assertEquals(
                response,
                Optional.ofNullable(command.emptyResponse()).map(Message::getDescriptorForType),
                "emptyResponse of " + field.getName());
    }

    /** The numbers are stored, and 126 and 127 have other meanings there. */
    @Test
    void resultNumbers_areUniqueAndKeepTheirMeaning() {
        var byNumber = new TreeMap<Integer, String>();
        methods()
                .map(MethodDescriptor::getOutputType)
                .filter(type -> type.getOptions().hasExtension(Options.resultNumber))
                .forEach(type -> assertNull(
                        byNumber.put(type.getOptions().getExtension(Options.resultNumber), type.getName()),
                        "the number of " + type.getName() + " is taken"));
        assertEquals(
                "{0=PutResponse, 1=DeleteRangeResponse, 2=TxnResponse, 3=LeaseGrantResponse, 4=LeaseRevokeResponse, 5=UndoResponse}",
                byNumber.headMap(6).toString());
        assertTrue(byNumber.lastKey() < 126);
    }

    private static Stream<MethodDescriptor> methods() {
        return FlagValues.defaultMethods().all().stream().map(RpcMethod::descriptor);
    }
}
