package io.actd.multijvm.kubernetes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.multijvm.JavaOptions;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.server.Members;
import io.actd.multijvm.server.Servers;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.extension.DecodeRequest;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.SearchRequest;
import io.actd.protocol.mvcc.KeyValue;
import io.actd.testkit.StoredObjects;
import io.actd.testkit.TestSize;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Small values that take megabytes to decode, on a member with 128 MiB of heap and the thread pools of eight CPUs. */
@Tag("slow")
class ExpandingObjectsIT {
    private static final String DEFINITIONS = "io.actd.extensions.inspection.kubernetes.Definitions ";

    @RegisterExtension
    final Servers servers = new Servers();

    @Test
    void concurrentCalls_loadTheDefinitionsAndAreAllServed() throws Exception {
        var classes = servers.newDirectory().resolve("classes.log");
        var options = "-XX:+UseSerialGC -Xmx128m -XX:ActiveProcessorCount=8 -Xlog:class+load:file=" + classes;
        var member = Members.start(servers, JavaOptions.environment(options), 1).member(0);
        var pod = StoredObjects.podWithEmptyContainers(200_000);
        try (var client = EtcdClient.connect(member.endpoint(), Tools.TIMEOUT)) {

            var decode = DecodeRequest.newBuilder()
                    .addKvs(KeyValue.newBuilder().setValue(pod))
                    .build();
            var search = SearchRequest.newBuilder()
                    .setText(EtcdClient.bytes("absent"))
                    .setValues(true)
                    .build();
            put(client, "json", EtcdClient.bytes("{}"));
            client.call(ExtensionGrpc.getSearchMethod(), search);
            put(client, "pod", pod);
            assertFalse(Files.readString(classes).contains(DEFINITIONS));

            var calls = new ArrayList<Future<?>>();
            for (int i = 0; i < TestSize.of(10, 100); i++) {
                calls.add(client.send(ExtensionGrpc.getSearchMethod(), search));
                calls.add(client.send(ExtensionGrpc.getDecodeMethod(), decode));
            }
            for (var call : calls) call.get();
            assertTrue(Files.readString(classes).contains(DEFINITIONS));

            var twice = client.call(
                    ExtensionGrpc.getDecodeMethod(),
                    decode.toBuilder().mergeFrom(decode).build());
            assertEquals(1, twice.getValuesCount(), "the response ends early");
            assertTrue(twice.getValues(0).getProblem().contains("too large"));
        }
    }

    private static void put(EtcdClient client, String key, ByteString value) {
        client.call(
                KVGrpc.getPutMethod(),
                PutRequest.newBuilder()
                        .setKey(EtcdClient.bytes(key))
                        .setValue(value)
                        .build());
    }
}
