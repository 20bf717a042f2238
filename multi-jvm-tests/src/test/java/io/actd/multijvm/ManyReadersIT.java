package io.actd.multijvm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.util.concurrent.ListenableFuture;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.client.ResponseLength;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.Servers;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import io.actd.testkit.check.KeyRange;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

/** Many clients read all keys at once. Together their responses are larger than the member's heap. */
@Isolated
@Tag("slow")
class ManyReadersIT {
    private static final int CLIENTS = 100;
    private static final int KEYS = 30_000;
    private static final int KEYS_PER_TXN = 100;
    private static final String VALUE = "v".repeat(200);
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final long TTL_SECONDS = 10;

    @RegisterExtension
    final Servers servers = new Servers();

    private static void fill(EtcdClient client) {
        for (int from = 0; from < KEYS; from += KEYS_PER_TXN) {
            TxnRequest.Builder txn = TxnRequest.newBuilder();
            for (int i = from; i < from + KEYS_PER_TXN; i++) {
                txn.addSuccess(RequestOp.newBuilder()
                        .setRequestPut(PutRequest.newBuilder()
                                .setKey(EtcdClient.bytes("key" + i))
                                .setValue(EtcdClient.bytes(VALUE))));
            }
            client.call(KVGrpc.getTxnMethod(), txn.build());
        }
    }

    @Test
    void responsesExceedHeap_eachReadSucceedsOrIsRejectedAndLeaseSurvives() throws Exception {
        ServerProcess server = servers.launch(servers.configure(ServerUnderTest.underTest())
                        .withEnvironment(Map.of("ACTD_JAVA_OPTS", "-Xmx256m")))
                .awaitReady();
        List<EtcdClient> readers = new ArrayList<>();
        try (EtcdClient client = EtcdClient.connect(server.endpoint(), TIMEOUT)) {
            fill(client);
            long lease = client.call(
                            LeaseGrpc.getLeaseGrantMethod(),
                            LeaseGrantRequest.newBuilder().setTTL(TTL_SECONDS).build())
                    .getID();
            RangeRequest all = RangeRequest.newBuilder()
                    .setKey(KeyRange.ZERO)
                    .setRangeEnd(KeyRange.ZERO)
                    .build();
            MethodDescriptor<RangeRequest, Long> range = ResponseLength.of(KVGrpc.getRangeMethod());
            List<ListenableFuture<Long>> responses = new ArrayList<>();
            for (int i = 0; i < CLIENTS; i++) {
                EtcdClient reader = EtcdClient.connect(server.endpoint(), TIMEOUT);
                readers.add(reader);
                responses.add(reader.send(range, all));
            }
            while (!responses.stream().allMatch(ListenableFuture::isDone)) {
                assertEquals(TTL_SECONDS, client.keepAliveOnce(lease).getTTL());
            }
            int successes = 0;
            for (ListenableFuture<Long> response : responses) if (succeeded(response)) successes++;
            assertTrue(successes > 0);
            assertTrue(server.isAlive());
        } finally {
            readers.forEach(EtcdClient::close);
        }
    }

    private static boolean succeeded(ListenableFuture<Long> response) throws InterruptedException {
        try {
            assertTrue(response.get() > (long) KEYS * VALUE.length());
            return true;
        } catch (ExecutionException e) {
            assertEquals("UNKNOWN: etcdserver: too many requests", e.getCause().getMessage());
            return false;
        }
    }
}
