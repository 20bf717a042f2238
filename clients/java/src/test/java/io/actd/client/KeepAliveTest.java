package io.actd.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import io.actd.testkit.TestSize;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The test plays the server, so that it decides which keep-alives are concurrent. It responds with the lease ID as the
 * TTL.
 */
class KeepAliveTest {
    private record Received(long lease, StreamObserver<LeaseKeepAliveResponse> stream) {
        void respond() {
            stream.onNext(LeaseKeepAliveResponse.newBuilder()
                    .setID(lease)
                    .setTTL(lease)
                    .build());
        }
    }

    private final BlockingQueue<Received> received = new LinkedBlockingQueue<>();
    private final AtomicInteger streams = new AtomicInteger();
    private final BlockingQueue<String> ends = new LinkedBlockingQueue<>();
    private Server server;
    private Store client;

    private StreamObserver<LeaseKeepAliveRequest> serve(StreamObserver<LeaseKeepAliveResponse> responses) {
        streams.incrementAndGet();
        return new StreamObserver<>() {
            @Override
            public void onNext(LeaseKeepAliveRequest request) {
                received.add(new Received(request.getID(), responses));
            }

            @Override
            public void onError(Throwable failure) {
                ends.add("cancelled");
            }

            @Override
            public void onCompleted() {
                ends.add("completed");
            }
        };
    }

    @BeforeEach
    void start() throws IOException {
        server = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                .addService(ServerServiceDefinition.builder(LeaseGrpc.SERVICE_NAME)
                        .addMethod(LeaseGrpc.getLeaseKeepAliveMethod(), ServerCalls.asyncBidiStreamingCall(this::serve))
                        .build())
                .build()
                .start();
        client = Store.connect(Settings.of("http://127.0.0.1:" + server.getPort()));
    }

    @AfterEach
    void stop() {
        client.close();
        server.shutdownNow();
    }

    private CompletableFuture<Long> renew(long lease) {
        return new StoreCalls(client.calls()).keepAlive(lease, Duration.ofMinutes(1));
    }

    private List<Received> take(int count) throws InterruptedException {
        var requests = new ArrayList<Received>();
        while (requests.size() < count) requests.add(received.take());
        return requests;
    }

    @Test
    void concurrentKeepAlives_shareOneStreamWithoutWaitingForResponses() throws Exception {
        var leases = LongStream.rangeClosed(1, 2000).boxed().toList();
        var renewals = leases.stream().map(this::renew).toList();
        take(leases.size()).forEach(Received::respond);
        assertEquals(leases, renewals.stream().map(CompletableFuture::join).toList());
        assertEquals(1, streams.get());
        assertEquals("completed", ends.take());
    }

    @Test
    void oneLeaseIsDenied_theOthersAreRenewed() throws Exception {
        var denied = renew(1);
        var other = renew(2);
        take(2).getFirst().stream.onError(Status.PERMISSION_DENIED.asException());
        received.take().respond();
        assertThrows(AccessDeniedException.class, () -> Store.await(denied));
        assertEquals(2, other.join());
    }

    @Test
    void streamFails_allItsKeepAlivesAreRetried() throws Exception {
        var renewals = List.of(renew(1), renew(2));
        take(2).getFirst().stream.onError(Status.UNAVAILABLE.asException());
        take(2).forEach(Received::respond);
        assertEquals(
                List.of(1L, 2L), renewals.stream().map(CompletableFuture::join).toList());
    }

    @Test
    void keepAlivesAreAbandoned_theirStreamIsAvoidedAndThenCancelled() throws Exception {
        var renewals = List.of(renew(1), renew(2), renew(3));
        var stalled = take(3);
        renewals.getFirst().cancel(true);
        renewals.getLast().cancel(true);
        var later = renew(4);
        received.take().respond();
        assertEquals(4, later.join());
        assertEquals("completed", ends.take());
        stalled.subList(0, 2).forEach(Received::respond);
        assertEquals(2, renewals.get(1).join());
        assertEquals("cancelled", ends.take());
    }

    @Test
    @Tag("slow")
    void thousandsOfLeasesAtARealMember_areAllRenewedAtOnce(@TempDir Path dir) throws Exception {
        try (var member = ServerUnderTest.ACTD.start(dir);
                var store = Store.connect(Settings.of(member.url()).withTimeout(Duration.ofMinutes(1)))) {
            var rpc = new StoreCalls(store.calls());
            var leases = new ArrayList<Long>();
            while (leases.size() < TestSize.of(3000, 20_000)) {
                IntStream.range(0, 500)
                        .mapToObj(i -> rpc.grant(600))
                        .toList()
                        .forEach(grant -> leases.add(grant.join().getID()));
            }
            for (var renewal : leases.stream().map(rpc::renewLease).toList()) {
                assertEquals(Duration.ofSeconds(600), renewal.join());
            }
        }
    }
}
