package io.actd.multijvm.kubernetes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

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
import java.util.ArrayList;
import java.util.Map;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Small values that take megabytes to decode, on a member with 128 MiB of heap and the thread pools of eight CPUs. */
@Tag("slow")
class ExpandingObjectsIT {
    @RegisterExtension
    final Servers servers = new Servers();

    @Test
    void hundredsOfCalls_areAllServed() throws Exception {
        var options = "-XX:+UseSerialGC -Xmx128m -XX:ActiveProcessorCount=8";
        var member =
                Members.start(servers, Map.of("ACTD_JAVA_OPTS", options), 1).member(0);
        var pod = StoredObjects.podWithEmptyContainers(200_000);
        try (var client = EtcdClient.connect(member.endpoint(), Tools.TIMEOUT)) {
            client.call(
                    KVGrpc.getPutMethod(),
                    PutRequest.newBuilder()
                            .setKey(EtcdClient.bytes("pod"))
                            .setValue(pod)
                            .build());
            var decode = DecodeRequest.newBuilder()
                    .addKvs(KeyValue.newBuilder().setValue(pod))
                    .build();
            var search = SearchRequest.newBuilder()
                    .setText(EtcdClient.bytes("absent"))
                    .setValues(true)
                    .build();
            var calls = new ArrayList<Future<?>>();
            for (int i = 0; i < 100; i++) {
                calls.add(client.send(ExtensionGrpc.getSearchMethod(), search));
                calls.add(client.send(ExtensionGrpc.getDecodeMethod(), decode));
            }
            for (var call : calls) call.get();

            var twice = client.call(
                    ExtensionGrpc.getDecodeMethod(),
                    decode.toBuilder().mergeFrom(decode).build());
            assertEquals(1, twice.getValuesCount(), "the response ends early");
            assertTrue(twice.getValues(0).getProblem().contains("too large"));
        }
    }
}
