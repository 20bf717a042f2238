package io.actd.extensions.timeline;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.extensions.ExtensionServer;
import io.actd.grpc.TestCalls;
import io.actd.grpc.TestServer;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.extension.ClientActivityRequest;
import io.actd.protocol.extension.ClientActivityResponse;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.SlowRequest;
import io.actd.protocol.lock.LockGrpc;
import io.actd.protocol.lock.LockRequest;
import io.actd.protocol.lock.UnlockRequest;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class ClientActivityTest {
    private TestServer server;
    private TestCalls calls;

    @BeforeEach
    void start(@TempDir Path dir) throws Exception {
        server = ExtensionServer.start(dir, new TimelineExtension());
        calls = new TestCalls(server);
    }

    @AfterEach
    void stop() throws Exception {
        server.close();
    }

    private ClientActivityResponse activity() {
        return ExtensionGrpc.newBlockingStub(server.channel())
                .clientActivity(ClientActivityRequest.getDefaultInstance());
    }

    private List<SlowRequest> slowest(String method) {
        return activity().getSlowestList().stream()
                .filter(request -> request.getMethod().equals(method))
                .toList();
    }

    @Test
    void messagesOfOpenStreams_areCounted() throws Exception {
        var key = copyFromUtf8("k".repeat(100_000));
        calls.put(PutRequest.newBuilder().setKey(key).build());
        var watch = WatchGrpc.newBlockingV2Stub(server.channel()).watch();
        watch.write(WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder().setKey(key).setStartRevision(1))
                .build());
        assertTrue(watch.read().getCreated());
        assertEquals(1, watch.read().getEventsCount());
        var keepAlives = LeaseGrpc.newBlockingV2Stub(server.channel()).leaseKeepAlive();
        for (int i = 0; i < 20; i++) {
            keepAlives.write(LeaseKeepAliveRequest.newBuilder().setID(1).build());
            keepAlives.read();
        }
        var load = activity().getClients(0);
        assertEquals(22, load.getRequests());
        assertEquals(200_000, load.getReceivedBytes(), 1000);
        assertEquals(100_000, load.getSentBytes(), 2000);
        var put = slowest("Put").getFirst();
        assertEquals(key.substring(0, 128), put.getKey());
        assertTrue(put.getLogSeconds() > 0 && put.getLogSeconds() <= put.getSeconds(), put::toString);
        watch.cancel("done", null);
        keepAlives.cancel("done", null);
    }

    @Test
    void lockThatWaitedForItsHolder_isNotSlow() throws Exception {
        calls.grant(600, 1);
        calls.grant(600, 2);
        var locks = LockGrpc.newFutureStub(server.channel());
        var lock = LockRequest.newBuilder().setName(copyFromUtf8("lock"));
        calls.put(PutRequest.newBuilder()
                .setKey(copyFromUtf8("lock/1"))
                .setLease(1)
                .build());
        var waiter = locks.lock(lock.setLease(2).build());
        TestServer.await(
                "the waiter",
                () -> server.member()
                                .memory()
                                .of(MemoryBudgets.Budget.LONG_LIVED)
                                .usedBytes()
                        > 0);
        locks.unlock(UnlockRequest.newBuilder().setKey(copyFromUtf8("lock/1")).build())
                .get();
        waiter.get();
        assertEquals(1, slowest("Unlock").size());
        assertEquals(List.of(), slowest("Lock"));
    }
}
