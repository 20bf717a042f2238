package io.actd.grpc;

import static io.actd.grpc.TestServer.await;
import static io.actd.grpc.TestServer.bytes;
import static org.junit.jupiter.api.Assertions.*;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Message;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.protocol.api.Compare;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.TxnResponse;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Operation.Priority;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.stub.ClientCalls;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The order in which a member serves requests while its log or its disk is busy. */
class SchedulingTest {
    private static final int FLOOD = 300;
    private static final int LARGE_BYTES = 64 << 10;
    private static final PutRequest PUT =
            PutRequest.newBuilder().setKey(bytes("k")).build();

    @TempDir
    Path dir;

    private final BlockingQueue<Runnable> held = new LinkedBlockingQueue<>();
    private FaultInjectingMember member;
    private TestServer server;
    private ManagedChannel flooder;

    @AfterEach
    void stop() throws Exception {
        if (flooder != null) flooder.shutdownNow();
        server.close();
    }

    private static <R extends Message> Future<R> send(ManagedChannel channel, String method, Message request, R type) {
        return ClientCalls.futureUnaryCall(
                channel.newCall(TestServer.unary("etcdserverpb." + method, request, type), CallOptions.DEFAULT),
                request);
    }

    private int waiting(Priority priority) {
        return server.processor().scheduler().waiting(priority);
    }

    /** Sends more puts than fit into their share of a log which applies nothing. */
    private List<Future<PutResponse>> flood(int valueBytes) throws Exception {
        server = TestServer.start(
                dir,
                TestApiConfig.defaults("3.6.0"),
                ApiMetrics.NONE,
                0,
                api -> member = new FaultInjectingMember(api));
        member.heldProposals = held;
        flooder = server.newChannel();
        var put = PUT.toBuilder().setValue(bytes("v".repeat(valueBytes))).build();
        var puts = Stream.generate(() -> send(flooder, "KV/Put", put, PutResponse.getDefaultInstance()))
                .limit(FLOOD)
                .toList();
        await("all have arrived", () -> held.size() + waiting(Priority.NORMAL) == FLOOD);
        assertTrue(held.size() * valueBytes <= 8 << 20);
        return puts;
    }

    private void resume() {
        member.heldProposals = null;
        held.forEach(Runnable::run);
    }

    /** The sizes belong to the shares of small and of large commands. */
    @ParameterizedTest
    @ValueSource(ints = {48 << 10, LARGE_BYTES})
    void floodOfPuts_isQueuedAndOvertakenByAnotherConnection(int valueBytes) throws Exception {
        var puts = flood(valueBytes);
        var same = PUT.toBuilder().setValue(bytes("w".repeat(valueBytes))).build();
        var victim = send(server.channel(), "KV/Put", same, PutResponse.getDefaultInstance());
        await("it has arrived", () -> held.size() + waiting(Priority.NORMAL) == FLOOD + 1);
        resume();
        assertTrue(victim.get().getHeader().getRevision() <= 1 + held.size() + 2);
        for (var put : puts) put.get();
    }

    @Test
    void floodOfLargePuts_smallCommandsDoNotWait() throws Exception {
        flood(LARGE_BYTES);
        member.heldProposals = null;
        assertEquals(2, new TestCalls(server).put(PUT).getHeader().getRevision());
        assertEquals(60, new TestCalls(server).grant(60, 0).getTTL());
    }

    @Test
    void clientGoes_itsQueuedPutsAreNotExecuted() throws Exception {
        flood(LARGE_BYTES);
        flooder.shutdownNow();
        await("they are dropped", () -> waiting(Priority.NORMAL) == 0);
        resume();
        assertEquals(2, new TestCalls(server).put(PUT).getHeader().getRevision());
    }

    @Test
    void longCommandWaitsForAnElection_pauseAfterItExcludesThatTime() throws Exception {
        var election = Duration.ofHours(1);
        var skippedNanos = new AtomicLong();
        var delays = new CopyOnWriteArrayList<Duration>();
        var clock = new Clock() {
            @Override
            public long nanoTime() {
                return System.nanoTime() + skippedNanos.get();
            }

            @Override
            public long epochMillis() {
                return System.currentTimeMillis();
            }

            @Override
            public void schedule(Duration delay, Runnable task) {
                delays.add(delay);
                Clock.system().schedule(delay, task);
            }
        };
        server = TestServer.start(dir, clock, api -> member = new FaultInjectingMember(api));
        server.awaitFeatures();
        var calls = new TestCalls(server);
        for (int i = 0; i < Command.MANY_KEYS; ) {
            var txn = TxnRequest.newBuilder();
            for (int end = i + 128; i < end; i++) {
                txn.addSuccessBuilder().getRequestPutBuilder().setKey(bytes("k" + i));
            }
            KVGrpc.newBlockingStub(server.channel()).txn(txn.build());
        }
        var delete = DeleteRangeRequest.newBuilder()
                .setKey(bytes("k"))
                .setRangeEnd(bytes("l"))
                .build();
        member.heldProposals = held;
        var deleted = KVGrpc.newFutureStub(server.channel()).deleteRange(delete);
        await("it is proposed", () -> held.size() == 1);
        member.heldProposals = null;
        calls.put("other", "v");
        skippedNanos.set(election.toNanos());
        delays.clear();
        resume();
        deleted.get();

        assertFalse(delays.isEmpty(), "there is a pause, because another client has written");
        assertTrue(Collections.max(delays).compareTo(election) < 0, delays::toString);
    }

    @Test
    void allReadThreadsBlocked_uncachedReadsWaitAndWritesGoOn() throws Exception {
        server = TestServer.start(dir, MemoryBudgets.ofHeap(1 << 30).withLimit(MvccStore.CACHE, 0));
        new TestCalls(server).put("k", "old");
        var disk = new CompletableFuture<Void>();
        var threads = server.system().dispatchers().lookup(DispatcherSelector.fromConfig("actd.records-dispatcher"));
        var reads = new ArrayList<Future<?>>();
        try {
            for (int i = 0; i < 16; i++) threads.execute(disk::join);
            for (int i = 0; i < 50; i++) {
                var get = RangeRequest.newBuilder().setKey(bytes("k")).setSerializable(i % 2 == 0);
                var compare =
                        TxnRequest.newBuilder().addCompare(Compare.newBuilder().setKey(bytes("k")));
                reads.add(send(server.channel(), "KV/Range", get.build(), RangeResponse.getDefaultInstance()));
                reads.add(send(server.channel(), "KV/Txn", compare.build(), TxnResponse.getDefaultInstance()));
                reads.add(send(
                        server.channel(),
                        "KV/Put",
                        PUT.toBuilder().setPrevKv(true).build(),
                        PutResponse.getDefaultInstance()));
            }
            await("all wait for the pool", () -> waiting(Priority.NORMAL) >= reads.size() - 16);
            new TestCalls(server).put("other", "v");
            assertTrue(reads.stream().noneMatch(Future::isDone));
        } finally {
            disk.complete(null);
        }
        for (var read : reads) read.get();
    }
}
