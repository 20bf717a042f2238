package io.actd.multijvm.fairness;

import static io.actd.multijvm.client.EtcdClient.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.common.util.concurrent.Futures;
import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.DuplexStream;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.client.WatchStreamClient;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.lock.LockGrpc;
import io.actd.protocol.lock.LockRequest;
import io.actd.protocol.lock.UnlockRequest;
import io.actd.testkit.TestSize;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** A modest application with Gets, Puts, a watch, leases and a lock on one connection. It retries nothing. */
final class Victim implements AutoCloseable {
    private static final int LEASES = 100;
    private static final int TTL_SECONDS = 60;
    private static final int MIN_ROUNDS = TestSize.of(3, 10);
    private static final int MIN_RENEWALS = 3;

    /** Its own, so that the aggressor does not delay it in this JVM. */
    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());

    private final EtcdClient client;
    private final String key = "victim/" + UUID.randomUUID();
    private final List<Long> leases = new CopyOnWriteArrayList<>();
    private final List<Long> revisions = new ArrayList<>();
    private final DuplexStream<LeaseKeepAliveRequest, LeaseKeepAliveResponse> keepAlives;
    private final WatchStreamClient watch;
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

    Victim(String source, String endpoint) {
        client = EtcdClient.connectFrom(source, loop, endpoint, Await.TIMEOUT);
        watch = client.watch();
        watch.create(WatchCreateRequest.newBuilder().setKey(bytes(key)).build());
        watch.stream().await(0);
        keepAlives = DuplexStream.open(client.channel(), LeaseGrpc.getLeaseKeepAliveMethod());
        timer.scheduleWithFixedDelay(this::renew, 1, 1, TimeUnit.SECONDS);
        var grant = LeaseGrantRequest.newBuilder().setTTL(TTL_SECONDS).build();
        var grants = Stream.generate(() -> client.send(LeaseGrpc.getLeaseGrantMethod(), grant))
                .limit(LEASES)
                .toList();
        for (var granted : grants) leases.add(Futures.getUnchecked(granted).getID());
    }

    private void renew() {
        for (long lease : leases) {
            keepAlives.send(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
        }
    }

    /** Makes three writes and a read, one after the other. */
    void runRound() {
        var value = Integer.toString(revisions.size());
        var lock = client.call(
                LockGrpc.getLockMethod(),
                LockRequest.newBuilder()
                        .setName(bytes(key))
                        .setLease(leases.getFirst())
                        .build());
        revisions.add(client.put(key, value).getHeader().getRevision());
        assertEquals(bytes(value), client.get(key).getKvs(0).getValue());
        client.call(
                LockGrpc.getUnlockMethod(),
                UnlockRequest.newBuilder().setKey(lock.getKey()).build());
        assertEquals(Optional.empty(), keepAlives.closeStatus());
    }

    /** Returns whether it has completed enough rounds, and whether each lease has been renewed several times. */
    boolean hasBeenServed() {
        return revisions.size() >= MIN_ROUNDS && keepAlives.count() >= MIN_RENEWALS * LEASES;
    }

    void assertNothingLost() {
        assertEquals(
                0,
                keepAlives.responses().stream()
                        .filter(renewal -> renewal.getTTL() <= 0)
                        .count(),
                "renewals of lost leases");
        Await.until("all events", () -> watch.events(0).size() >= revisions.size());
        assertEquals(
                revisions,
                watch.events(0).stream()
                        .map(event -> event.getKv().getModRevision())
                        .toList());
    }

    @Override
    public void close() {
        timer.close();
        client.close();
        loop.shutdownGracefully();
    }
}
