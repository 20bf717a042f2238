package io.actd.multijvm.load;

import com.google.protobuf.ByteString;
import io.actd.multijvm.client.Await;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchCreateRequest.FilterType;
import io.actd.protocol.mvcc.Event;
import io.actd.testkit.check.ExpiringPuts;
import io.actd.testkit.check.ExtensionCounts;
import io.actd.testkit.check.History;
import io.actd.testkit.check.LeaderTerms;
import io.actd.testkit.check.QuotaChecker;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The clients of a fault test. Writers, lease holders, some watchers and a compactor fail over to another member when a
 * call fails. Each member also has its own reader and watcher.
 *
 * <p>The clients run until {@link #finish}. Then {@link HistoryVerifier} checks their history.
 */
public final class Load {
    private static final int WRITERS = 3;
    private static final int LEASE_HOLDERS = 3;
    private static final int QUOTA_WRITERS = 2;
    private static final int FLOOD_KEYS = 100;
    private static final int PROBES_A_SECOND = 40;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration BULK_TIMEOUT = Duration.ofMinutes(5);

    private final List<ServerEndpoint> servers;
    private final SplittableRandom random;
    private final HistoryRecorder recorder;
    private final LeaseRecorder leases = new LeaseRecorder();
    private final WatchLoad watches;
    private final List<Thread> clients = new ArrayList<>();
    private final List<Thread> bulk = new ArrayList<>();
    private final List<QuotaWriter> quotaWriters = new ArrayList<>();
    private final CompactingClient compactor;
    private volatile @Nullable JetcdApplication jetcd;
    private Duration leaseDelay = Duration.ZERO;
    private volatile Duration thinkTime = Duration.ZERO;
    private volatile boolean clientsStopped;
    private long endNanos; // when the last watch stopped

    private Load(List<? extends ServerEndpoint> servers, HistoryRecorder recorder, long seed) {
        this.servers = List.copyOf(servers);
        this.recorder = recorder;
        this.random = new SplittableRandom(seed);
        this.watches = new WatchLoad(recorder.logged(), leases::onEvent);
        RecordingClient client = new RecordingClient(recorder.nextClient(), this.servers, 0, recorder);
        this.compactor = new CompactingClient(client, random.split(), this::seen);
    }

    /** Starts the default clients for these members and records their calls. */
    public static Load start(List<? extends ServerEndpoint> servers, HistoryRecorder recorder, long seed) {
        Load load = new Load(servers, recorder, seed);
        load.watches.add(load.servers, WatchLoad.everything());
        for (ServerEndpoint server : load.servers) {
            load.watches.add(List.of(server), WatchLoad.everything().setPrevKv(true));
            load.reader(server);
        }
        WatchCreateRequest.Builder withProgress = WatchLoad.everything().setProgressNotify(true);
        load.watches.add(load.servers, withProgress.clone().addFilters(FilterType.NOPUT));
        load.watches.add(load.servers.reversed(), withProgress.setPrevKv(true).addFilters(FilterType.NODELETE));
        load.start("compactor", load.compactor.client(), () -> load.compactor.step(() -> load.clientsStopped));
        for (int i = 0; i < WRITERS; i++) {
            load.writer(i);
        }
        for (int i = 0; i < LEASE_HOLDERS; i++) {
            load.leaseHolder(i);
        }
        return load;
    }

    private void writer(int first) {
        RecordingClient client = new RecordingClient(recorder.nextClient(), servers, first, recorder);
        RandomRequests requests = new RandomRequests(client.number(), random.split());
        start("writer", client, () -> switch (requests.choose(16)) {
            case 0 ->
                client.call(KVGrpc.getRangeMethod(), requests.past(seen())).isKnown();
            case 1 -> client.call(KVGrpc.getRangeMethod(), requests.one(false)).isKnown();
            case 2, 3 ->
                client.call(KVGrpc.getDeleteRangeMethod(), requests.delete()).isKnown();
            case 4, 5, 6, 7, 8 ->
                client.call(KVGrpc.getTxnMethod(), requests.txn(seen())).isKnown();
            // etcd 3.4 repeats a revocation after some crashes (compare track
            // record D8), so only actd is tested with them.
            case 9 ->
                ServerUnderTest.underTest() != ServerUnderTest.ACTD || revokeAndGrantAgain(client, requests.revoke());
            default -> client.call(KVGrpc.getPutMethod(), requests.put()).isKnown();
        });
    }

    /** Revokes a lease and grants it again. Another client may do the same at once. Grants change no revision: not recorded. */
    private static boolean revokeAndGrantAgain(RecordingClient client, LeaseRevokeRequest revoke) {
        if (!client.call(LeaseGrpc.getLeaseRevokeMethod(), revoke).isKnown()) {
            return false;
        }
        try {
            client.connection().call(LeaseGrpc.getLeaseGrantMethod(), RandomRequests.grantAgain(revoke));
            return true;
        } catch (StatusRuntimeException e) {
            return e.getStatus().getCode() == Status.Code.FAILED_PRECONDITION; // the lease exists already
        }
    }

    private void reader(ServerEndpoint server) {
        RecordingClient client = new RecordingClient(recorder.nextClient(), List.of(server), 0, recorder);
        RandomRequests requests = new RandomRequests(client.number(), random.split());
        start("reader", client, () -> switch (requests.choose(8)) {
            case 0 -> client.call(KVGrpc.getRangeMethod(), requests.all(false)).isKnown();
            case 1 -> client.call(KVGrpc.getRangeMethod(), requests.all(true)).isKnown();
            case 2 ->
                client.call(KVGrpc.getRangeMethod(), requests.past(seen())).isKnown();
            case 3, 4 ->
                client.call(KVGrpc.getRangeMethod(), requests.one(true)).isKnown();
            default -> client.call(KVGrpc.getRangeMethod(), requests.one(false)).isKnown();
        });
    }

    private void leaseHolder(int first) {
        RecordingClient client = new RecordingClient(recorder.nextClient(), servers, first, recorder);
        LeaseHolder holder = new LeaseHolder(client, leases, () -> clientsStopped);
        start("lease holder", client, holder::holdOneLease);
    }

    /** Adds a client that puts keys with a TTL, some of them sequential. Only actd supports them. */
    public Load expiringPuts() {
        RecordingClient client = new RecordingClient(recorder.nextClient(), servers, 0, recorder);
        start("expiring writer", client, new ExpiringWriter(client)::putOne);
        return this;
    }

    /** Adds clients that write and undo under a quota, and retry with request IDs. */
    public Load quotaWriters() {
        for (int i = 0; i < QUOTA_WRITERS; i++) {
            var client = new RecordingClient(recorder.nextClient(), servers, i, recorder);
            var writer = new QuotaWriter(client, random.split(), () -> clientsStopped);
            quotaWriters.add(writer);
            start("quota writer", client, writer::runRound);
        }
        return this;
    }

    List<QuotaChecker.Reading> usages() {
        return quotaWriters.stream().flatMap(QuotaWriter::readings).toList();
    }

    /** How often the clients have used actd's extensions, by the rows of the totals of {@code testing/soak}. */
    public Map<String, Long> extensionCounts() {
        var counts = new TreeMap<>(ExtensionCounts.of(recorder.ofThisTest()).rows());
        counts.put("quota usages checked", (long) usages().size());
        counts.put(
                "writes repeated with a request ID",
                quotaWriters.stream().mapToLong(QuotaWriter::repeated).sum());
        return counts;
    }

    /** Waits until none of the {@link #extensionCounts} is 0, if the load uses the extensions. */
    public void awaitExtensionsUsed() {
        if (quotaWriters.isEmpty()) return;
        Await.pollSlowly("every extension is used", TIMEOUT, () -> Optional.of(extensionCounts())
                .filter(counts -> !counts.containsValue(0L)));
    }

    /** Adds an application that uses jetcd to write, read, watch all keys and hold leases. */
    public Load jetcd(List<URI> endpoints) {
        JetcdApplication application;
        synchronized (compactor) { // no compaction until jetcd's watch exists
            application = new JetcdApplication(endpoints, recorder, () -> clientsStopped);
            jetcd = application;
        }
        clients.addAll(application.start(random.split(), leases));
        application.awaitWrites(1);
        return this;
    }

    /** Waits for this many further writes of jetcd. */
    public Load awaitJetcd(int writes) {
        JetcdApplication application = jetcd;
        if (application == null) {
            throw new IllegalStateException("there is no jetcd");
        }
        application.awaitWrites(writes);
        return this;
    }

    /** Keeps this many random requests in flight at each member until the end. */
    public Load addConcurrentRequests(int inFlight) {
        for (ServerEndpoint server : servers) {
            int client = recorder.nextClient();
            RandomRequests requests = new RandomRequests(client, random.split());
            ConcurrentLoad load =
                    new ConcurrentLoad(inFlight, number -> requests.any(seen()), new LoadCounters(recorder, client));
            clients.add(Thread.ofPlatform()
                    .daemon()
                    .name("watchers " + client)
                    .start(() -> load.run(server, () -> clientsStopped)));
        }
        return this;
    }

    /**
     * Adds a client that puts at a fixed rate at every member until the end, without waiting for earlier responses.
     * When a leader is lost, a client that waits would measure its own timeout.
     */
    public Load probe() {
        int client = recorder.nextClient();
        ConcurrentLoad load =
                new ConcurrentLoad(0, ConcurrentLoad.puts("probe " + client, 1, 0), new LoadCounters(recorder, client));
        clients.add(Thread.ofPlatform()
                .daemon()
                .name("probe " + client)
                .start(() -> load.sendAtRate(servers, servers.size() * PROBES_A_SECOND, () -> clientsStopped)));
        return this;
    }

    /** Adds watches of single keys, spread over the members. */
    public Load watchStorm(int count) {
        for (int i = 0; i < count; i++) {
            watches.add(
                    List.of(servers.get(i % servers.size())),
                    WatchCreateRequest.newBuilder().setKey(RandomRequests.key(i)));
        }
        return this;
    }

    /** Begins to grant this many leases at each member. No client renews them. */
    public Load leaseStorm(int atEach) {
        for (int i = 0; i < servers.size(); i++) {
            RecordingClient client = new RecordingClient(recorder.nextClient(), servers, i, recorder);
            LeaseHolder holder = new LeaseHolder(client, leases, () -> clientsStopped);
            clients.add(Thread.ofPlatform()
                    .daemon()
                    .name("lease storm " + i)
                    .start(() -> holder.grantWithoutRenewal(atEach)));
        }
        return this;
    }

    /** Makes the clients that wait for each response pause this long between calls, which leaves CPU time to starting members. */
    public Load thinkTime(Duration pause) {
        thinkTime = pause;
        return this;
    }

    /** Allows leases to expire later by this delay. */
    public Load allowLeaseExpiryDelay(Duration delay) {
        leaseDelay = delay;
        return this;
    }

    Duration leaseDelay() {
        return leaseDelay;
    }

    /** Waits until this many leases have expired since the start. */
    public Load awaitLeasesExpired(int count) {
        Await.until(count + " leases expire", TIMEOUT, () -> leases.expiredCount() >= count);
        return this;
    }

    /** Puts values as fast as possible with this many requests in flight; returns when all have completed. */
    public LoadResult sendBurst(int inFlight, int count, int valueBytes) {
        int client = recorder.nextClient();
        LoadCounters counters = new LoadCounters(recorder, client);
        long begin = System.nanoTime();
        new ConcurrentLoad(
                        inFlight / servers.size() + 1,
                        ConcurrentLoad.puts("flood " + client, FLOOD_KEYS, valueBytes),
                        counters)
                .run(servers, count);
        return counters.toResult(count, System.nanoTime() - begin);
    }

    /** Puts values at this rate without waiting for responses; returns when all have completed. */
    public LoadResult sendAtRate(double perSecond, Duration time, int valueBytes) {
        int client = recorder.nextClient();
        LoadCounters counters = new LoadCounters(recorder, client);
        long begin = System.nanoTime();
        int sent = new ConcurrentLoad(0, ConcurrentLoad.puts("flood " + client, FLOOD_KEYS, valueBytes), counters)
                .sendAtRate(servers, (int) perSecond, () -> System.nanoTime() - begin > time.toNanos());
        return counters.toResult(sent, System.nanoTime() - begin);
    }

    /** Begins to send random requests to each member as fast as possible, with this many in flight. */
    public Load bulk(int inFlight, int atEach) {
        for (ServerEndpoint server : servers) {
            int client = recorder.nextClient();
            RandomRequests requests = new RandomRequests(client, random.split());
            ConcurrentLoad load =
                    new ConcurrentLoad(inFlight, number -> requests.any(seen()), new LoadCounters(recorder, client));
            bulk.add(
                    Thread.ofPlatform().daemon().name("bulk " + client).start(() -> load.run(List.of(server), atEach)));
        }
        return this;
    }

    /** Waits for the end of {@link #bulk}. */
    public Load awaitBulk() {
        bulk.forEach(thread -> join(thread, BULK_TIMEOUT));
        return this;
    }

    private void start(String what, RecordingClient client, BooleanSupplier step) {
        BooleanSupplier paced = () -> {
            LockSupport.parkNanos(thinkTime.toNanos());
            return step.getAsBoolean();
        };
        clients.add(Thread.ofPlatform()
                .daemon()
                .name(what + " " + client.number())
                .start(() -> client.repeat(paced, () -> clientsStopped)));
    }

    /** Waits until this many writes that begin from now on are acknowledged. */
    public Load awaitWrites(int count) {
        recorder.mark();
        Await.until(count + " acknowledged writes", TIMEOUT, () -> recorder.writesSinceMark() >= count);
        return this;
    }

    /** Lets the clients run for this time, and checks that a write is acknowledged. */
    public Load runFor(Duration time) {
        long until = System.nanoTime() + time.toNanos();
        awaitWrites(1);
        Await.until("time passes", TIMEOUT.plus(time), () -> System.nanoTime() >= until);
        return this;
    }

    /** Lets the clients run for this time; prints and returns the number of acknowledged writes a second. */
    public double writesPerSecond(String when, Duration time) {
        long begin = System.nanoTime();
        runFor(time);
        double each = recorder.writesSinceMark() * 1e9 / (System.nanoTime() - begin);
        System.out.printf("%s: %.0f writes/s, p99 %.0f ms%n", when, each, recorder.p99SinceMark());
        return each;
    }

    /** The longest time since then in which no write was acknowledged. */
    public Duration longestWriteGapSince(long nanos) {
        return Duration.ofNanos(recorder.longestWriteGapNanos(nanos, System.nanoTime()));
    }

    /** The time from that moment to the first write acknowledged by a new leader. */
    public Duration timeUntilNewLeader(long nanos) {
        return Duration.ofNanos(new LeaderTerms(recorder.ofThisTest()).firstSeenAfter(nanos) - nanos);
    }

    /** Waits this long, and returns whether no write that began in this time was acknowledged. */
    public boolean writesStallFor(Duration time) {
        recorder.mark();
        long until = System.nanoTime() + time.toNanos();
        Await.until("time passes", TIMEOUT.plus(time), () -> System.nanoTime() >= until);
        return recorder.writesSinceMark() == 0;
    }

    /** The recorded calls of all clients. */
    public HistoryRecorder recorder() {
        return recorder;
    }

    /** The revision up to which the recorded log and jetcd's watch have all events. */
    private long seen() {
        JetcdApplication application = jetcd;
        return application == null ? watches.seen() : Math.min(watches.seen(), application.lastRevision());
    }

    /** The time when the last watch stopped. */
    long endNanos() {
        return endNanos;
    }

    LeaseRecorder leases() {
        return leases;
    }

    /** Stops all clients, makes a last put at each member, and waits until every watch has delivered it. */
    public History finish() {
        awaitBulk();
        JetcdApplication application = jetcd;
        if (application != null) {
            application.awaitWrites(1); // jetcd must be able to write again after all faults
        }
        clientsStopped = true;
        clients.forEach(Load::join);
        compactor.finish();
        long last = putAtEveryMember();
        watches.awaitAll(last, TIMEOUT);
        if (application != null) {
            application.finish(last);
        }
        watches.stop(application == null ? last : Math.max(last, application.lastRevision()), TIMEOUT);
        endNanos = System.nanoTime();
        List<History.Watch> parts = new ArrayList<>(watches.parts());
        if (application != null) {
            parts.addAll(application.watched());
        }
        List<Event> log = recorder.log(watches.events());
        leases.addImplicit(ExpiringPuts.leases(recorder.ofThisTest(), log));
        return ExpiringPuts.resolve(new History(recorder.operations(), log, parts, recorder.mayExpire()));
    }

    /** Describes wrong events that jetcd delivered. */
    List<String> problemsOfJetcd(List<Event> log) {
        JetcdApplication application = jetcd;
        return application == null ? List.of() : application.problems(log);
    }

    private long putAtEveryMember() {
        for (ServerEndpoint server : servers) {
            try (RecordingClient client = new RecordingClient(recorder.nextClient(), List.of(server), 0, recorder)) {
                Await.until("a put goes through at " + server.identity(), TIMEOUT, () -> {
                    boolean done =
                            client.call(KVGrpc.getPutMethod(), finalPut(client.number())) == CallOutcome.SUCCEEDED;
                    if (!done) {
                        client.failOver();
                    }
                    return done;
                });
            }
        }
        return recorder.lastRevision();
    }

    private PutRequest finalPut(int client) {
        return PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("last"))
                .setValue(ByteString.copyFromUtf8("words of " + client + ", " + random.nextLong()))
                .build();
    }

    /** Stops all clients without waiting for them. */
    public void abandon() {
        clientsStopped = true;
        watches.abandon();
    }

    private static void join(Thread thread) {
        join(thread, TIMEOUT);
    }

    static void join(Thread thread, Duration timeout) {
        try {
            if (!thread.join(timeout)) {
                throw new AssertionError(thread + " does not terminate");
            }
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }
}
