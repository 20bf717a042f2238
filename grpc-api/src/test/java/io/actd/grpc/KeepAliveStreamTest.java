package io.actd.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.grpc.metrics.ApiMetrics;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import java.nio.file.Path;
import java.util.concurrent.LinkedBlockingDeque;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One client with many leases must not wait a round trip for each (etcd#11886). */
class KeepAliveStreamTest {
    private static final int REQUESTS = 1000;

    private final ReceivedResponses<LeaseKeepAliveRequest, LeaseKeepAliveResponse> responses =
            new ReceivedResponses<>();
    private final LinkedBlockingDeque<Runnable> held = new LinkedBlockingDeque<>();
    private TestServer server;
    private MemoryBudgets.Share memory;

    @BeforeEach
    void start(@TempDir Path dir) throws Exception {
        server = TestServer.start(dir, TestApiConfig.defaults("3.6.0"), ApiMetrics.NONE, 0, FaultInjectingMember::new);
        ((FaultInjectingMember) server.member()).heldKeepAlives = held;
        memory = server.member().memory().of(MemoryBudgets.Budget.RENEWALS);
        new TestCalls(server).grant(600, 7);
    }

    @AfterEach
    void stop() throws Exception {
        server.close();
    }

    private void send(int count) {
        var requests = LeaseGrpc.newStub(server.channel()).leaseKeepAlive(responses);
        for (int id = 1; id <= count; id++) {
            requests.onNext(LeaseKeepAliveRequest.newBuilder().setID(id).build());
        }
    }

    @Test
    void manyRequests_areInProgressTogetherAndAnsweredInOrder() throws Exception {
        send(REQUESTS);
        TestServer.await("all are in progress", () -> held.size() == REQUESTS);
        held.reversed().forEach(Runnable::run);
        for (int id = 1; id <= REQUESTS; id++) {
            var response = responses.next();
            assertEquals(id, response.getID());
            assertEquals(id == 7 ? 600 : 0, response.getTTL());
        }
        TestServer.await("the memory is free", () -> memory.usedBytes() == 0);
    }

    @Test
    void noMemoryForRenewals_servesOneAtATime() throws Exception {
        memory.acquire(2 * memory.limitBytes());
        send(50);
        for (int id = 1; id <= 50; id++) {
            TestServer.await("the next request", () -> !held.isEmpty());
            assertEquals(1, held.size());
            held.remove().run();
            assertEquals(id, responses.next().getID());
        }
    }

    @Test
    void cancelledStream_releasesItsMemory() throws Exception {
        send(REQUESTS);
        TestServer.await("all are in progress", () -> held.size() == REQUESTS);
        assertTrue(memory.usedBytes() > 0);
        responses.cancel();
        held.forEach(Runnable::run);
        TestServer.await("the memory is free", () -> memory.usedBytes() == 0);
    }
}
