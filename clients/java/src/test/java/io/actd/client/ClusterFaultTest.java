package io.actd.client;

import static io.actd.client.Keys.prefix;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.client.Call.Idempotency;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.MoveLeaderRequest;
import io.actd.protocol.api.StatusRequest;
import io.actd.protocol.api.StatusResponse;
import io.actd.testkit.ExternalMember;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Ports;
import io.actd.testkit.TestSize;
import io.grpc.MethodDescriptor;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs three members as processes. While clients write and hold a session, the leader, which also serves a watch, is
 * killed, paused or replaced by another leader.
 */
@Execution(ExecutionMode.CONCURRENT)
@Tag("slow")
class ClusterFaultTest {
    /** A round takes up to half a minute. {@code testing/soak} sets the scale to ten, which gives three rounds. */
    private static final int ROUNDS = 1 + Integer.getInteger("faults.scale", 1) / 4;

    private static final int WRITERS = 3;
    /** The pause of each writer after a put, which leaves CPU time for the members. */
    private static final Duration WRITE_INTERVAL = Duration.ofMillis(TestSize.of(30, 0));

    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    /** The time after which a member's start, an election or the failover of a watch counts as hanging. */
    private static final Duration MAX_WAIT = Duration.ofMinutes(2);

    private final List<Member> members = new ArrayList<>();
    private final BlockingQueue<Change> received = new LinkedBlockingQueue<>();
    /** The newest version of each key, as the watch reported it. */
    private final Map<Bytes, Long> versions = new HashMap<>();

    private long receivedRevision;
    private volatile boolean stopped;

    @TempDir
    Path dir;

    private enum Fault {
        REPLACED,
        PAUSED,
        KILLED
    }

    private static final class Member implements AutoCloseable {
        final String url;
        final ExternalMember process;
        private final Store store;

        Member(String url, ExternalMember process) {
            this.url = url;
            this.process = process;
            this.store = Store.connect(Settings.of(url).withTimeout(Duration.ofSeconds(2)));
        }

        private <Q, A> A ask(MethodDescriptor<Q, A> method, Q request) {
            return store.calls()
                    .call(method, request, response -> response, Idempotency.READ_ONLY)
                    .join();
        }

        StatusResponse status() {
            return ask(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
        }

        long id() {
            return status().getHeader().getMemberId();
        }

        void transferLeadership(Member next) {
            ask(
                    MaintenanceGrpc.getMoveLeaderMethod(),
                    MoveLeaderRequest.newBuilder().setTargetID(next.id()).build());
        }

        @Override
        public void close() {
            store.close();
            process.close();
        }
    }

    private void start(ServerUnderTest target) {
        var peers = new ArrayList<String>();
        for (int i = 0; i < 3; i++) peers.add("http://127.0.0.1:" + Ports.free());
        var cluster = "m0=" + peers.get(0) + ",m1=" + peers.get(1) + ",m2=" + peers.get(2);
        for (int i = 0; i < 3; i++) {
            var url = "http://127.0.0.1:" + Ports.free();
            var flags = MemberFlags.of("m" + i, dir.resolve("m" + i), url, peers.get(i), cluster);
            members.add(new Member(url, target.launch(flags, dir.resolve("m" + i + ".log"))));
        }
    }

    @AfterEach
    void stop() {
        stopped = true;
        for (var member : members) member.close();
    }

    /** Retries a request until it succeeds. */
    private static <T> T retry(Supplier<T> request) {
        long begun = System.nanoTime();
        while (true) {
            try {
                return request.get();
            } catch (StoreException | CompletionException e) {
                if (System.nanoTime() - begun > MAX_WAIT.toNanos()) throw e;
            }
        }
    }

    private void makeLeader(Member next) {
        retry(() -> {
            for (var member : members) {
                var status = member.status();
                if (status.getLeader() != status.getHeader().getMemberId()) continue;
                if (member != next) member.transferLeadership(next);
                return next;
            }
            throw new StoreException("no leader yet", "UNAVAILABLE");
        });
    }

    /** Writes increasing numbers to one key until the test is over. */
    private void write(Settings settings, String key) {
        try (var store = Store.connect(settings)) {
            for (int i = 0; !stopped; i++) {
                try {
                    store.put(key, "" + i);
                } catch (StoreException e) {
                    // it may have been written: the end of the test compares with the store
                }
                LockSupport.parkNanos(WRITE_INTERVAL.toNanos());
            }
        }
    }

    /** {@code ProcessesIT} and {@code AuctionServiceIT} also use the client while processes of actd fail. */
    static List<ServerUnderTest> targets() {
        return TestSize.of(List.of(ServerUnderTest.ETCD), List.of(ServerUnderTest.values()));
    }

    @ParameterizedTest
    @MethodSource("targets")
    void leaderFails_noCallHangsAndEachEventArrivesOnce(ServerUnderTest target) throws Exception {
        start(target);
        makeLeader(members.getFirst());
        var urls = members.stream().map(member -> member.url).toArray(String[]::new);
        var settings = Settings.of(urls).withTimeout(TIMEOUT);
        try (var store = Store.connect(settings);
                var session = retry(() -> store.session(MAX_WAIT));
                var watching = Store.connect(settings);
                var watch = retry(() -> watching.watch(prefix("w/"), received::add))) {
            retry(() -> store.put(Op.put("w/session", "").withSession(session)));
            var writers = new ArrayList<CompletableFuture<Void>>();
            for (int i = 0; i < WRITERS; i++) {
                var key = "w/" + i;
                writers.add(CompletableFuture.runAsync(() -> write(settings, key), Thread::startVirtualThread));
            }
            for (int round = 0; round < ROUNDS; round++) {
                for (var fault : Fault.values()) inject(fault, store, watching);
            }
            stopped = true;
            // A call that hangs would keep its writer from ending.
            for (var writer : writers) writer.get(MAX_WAIT.toSeconds(), TimeUnit.SECONDS);
            assertTrue(session.isAlive());
            var keyValues = retry(() -> store.get(Op.get(prefix("w/")))).keyValues();
            assertTrue(
                    keyValues.stream().anyMatch(keyValue -> keyValue.lease() == session.lease()),
                    "the session's key is gone");
            awaitChange(retry(() -> store.put("w/last", "")));
            for (var keyValue : keyValues) {
                assertTrue(
                        versions.getOrDefault(keyValue.key(), 0L) >= keyValue.version(),
                        () -> "events are missing for " + keyValue);
            }
        }
    }

    /** @param watching makes no calls, so its current endpoint is the member that serves its watch */
    private void inject(Fault fault, Store store, Store watching) throws Exception {
        var url = watching.calls().endpoints().current().url;
        var used = members.stream()
                .filter(member -> member.url.equals(url))
                .findAny()
                .orElseThrow();
        makeLeader(used);
        switch (fault) {
            case REPLACED -> makeLeader(members.get((members.indexOf(used) + 1) % members.size()));
            case PAUSED -> used.process.pause();
            case KILLED -> used.process.kill9();
        }
        awaitChange(retry(() -> store.put("w/probe", fault.name())));
        if (fault == Fault.PAUSED) used.process.resume();
        if (fault == Fault.KILLED) used.process.relaunch();
        retry(used::status);
    }

    /**
     * Checks all changes up to a revision. Versions of a key count its writes, so they must come as 1, 2, 3 and so on.
     */
    private void awaitChange(long revision) throws InterruptedException {
        while (receivedRevision < revision) {
            var change = received.poll(MAX_WAIT.toSeconds(), TimeUnit.SECONDS);
            assertNotNull(change, () -> "the watch hangs at revision " + receivedRevision + ", not yet at " + revision);
            assertEquals(
                    versions.merge(change.key(), 1L, Long::sum),
                    change.keyValue().version(),
                    change::toString);
            assertTrue(change.revision() > receivedRevision, () -> "out of order: " + change);
            receivedRevision = change.revision();
        }
    }
}
