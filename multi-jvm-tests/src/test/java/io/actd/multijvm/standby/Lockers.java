package io.actd.multijvm.standby;

import static io.actd.multijvm.client.EtcdClient.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.EtcdClient;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.lock.LockGrpc;
import io.actd.protocol.lock.LockRequest;
import io.actd.protocol.lock.UnlockRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** Clients that take one lock in turn. None of their calls may fail, and the lock must never have two holders. */
final class Lockers implements AutoCloseable {
    private static final Duration HOLD_TIME = Duration.ofMillis(100);

    private final AtomicInteger holders = new AtomicInteger();
    private final List<Locker> all = new ArrayList<>();

    /** One client with its own lease. */
    final class Locker {
        private final AtomicBoolean runs = new AtomicBoolean(true);
        private final AtomicLong rounds = new AtomicLong();
        private final CompletableFuture<Void> ended;

        private Locker(String endpoint) {
            ended = CompletableFuture.runAsync(() -> run(endpoint), Thread.ofVirtual()::start);
        }

        private void run(String endpoint) {
            try (var client = EtcdClient.connect(endpoint)) {
                var grant = LeaseGrantRequest.newBuilder().setTTL(600).build();
                long lease = client.call(LeaseGrpc.getLeaseGrantMethod(), grant).getID();
                var lock = LockRequest.newBuilder().setName(bytes("lock")).setLease(lease);
                for (; runs.get(); rounds.incrementAndGet()) {
                    var key =
                            client.call(LockGrpc.getLockMethod(), lock.build()).getKey();
                    assertEquals(1, holders.incrementAndGet(), "the holders of the lock");
                    assertEquals(600, client.keepAliveOnce(lease).getTTL());
                    Await.elapse(HOLD_TIME);
                    holders.decrementAndGet();
                    client.call(
                            LockGrpc.getUnlockMethod(),
                            UnlockRequest.newBuilder().setKey(key).build());
                }
            }
        }

        /** Throws the client's failure, if it has one. */
        void stop() {
            runs.set(false);
            ended.join();
        }
    }

    Locker start(String endpoint) {
        all.add(new Locker(endpoint));
        return all.getLast();
    }

    /** Waits until each running client has held the lock twice more. */
    void awaitRounds() {
        for (var locker : all) {
            long wanted = locker.rounds.get() + 2;
            Await.until("a client gets the lock", () -> {
                all.stream().filter(each -> each.ended.isDone()).forEach(Locker::stop);
                return locker.ended.isDone() || locker.rounds.get() >= wanted;
            });
        }
    }

    @Override
    public void close() {
        all.forEach(locker -> locker.runs.set(false));
        all.forEach(Locker::stop);
    }
}
