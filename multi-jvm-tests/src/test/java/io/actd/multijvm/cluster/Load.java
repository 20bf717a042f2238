package io.actd.multijvm.cluster;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.protocol.PutMetadata;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchCreateRequest.FilterType;
import io.actd.protocol.mvcc.Event;
import io.actd.testkit.check.ExpiringPuts;
import io.actd.testkit.check.ExtensionCounts;
import io.actd.testkit.check.History;
import io.actd.testkit.check.KeyRange;
import io.actd.testkit.check.QuotaChecker;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The clients of a fault test. Writers, lease holders, some watchers and a compactor fail over to another member when a
 * call fails. Each member also has its own reader and watcher.
 *
 * <p>The clients run until the end of the test. Then {@link HistoryVerifier} checks their history.
 */
public final class Load {
    private static final int WRITERS = 3;
    private static final int LEASE_HOLDERS = 3;
    private static final int RENEWALS = 3;
    private static final int QUOTA_WRITERS = 2;
    private static final int BURST_KEYS = 100;

    /** Sorts before all other keys. */
    private static final ByteString LARGE_PREFIX = EtcdClient.bytes("/large/");

    private static final Duration BETWEEN_EXPIRING_PUTS = Duration.ofMillis(200);
    private static final Duration AFTER_UNKNOWN_OUTCOME = Duration.ofSeconds(1);

    /**
     * What the earlier tests on a cluster have recorded.
     *
     * @param log all events since revision 2
     */
    record Past(HistoryRecorder recorder, List<Event> log) {
        static Past none() {
            return new Past(new HistoryRecorder(), List.of());
        }
    }

    private final List<ClusterMember> servers;
    private final Duration thinkTime;
    private final SplittableRandom random;
    private final HistoryRecorder recorder;
    private final LeaseRecorder leases = new LeaseRecorder();
    private final WatchLoad watches;
    private final Throttle throttle = new Throttle();
    private final List<Thread> clients = new ArrayList<>();
    private final List<Flood> floods = new ArrayList<>();
    private final List<QuotaWriter> quotaWriters = new ArrayList<>();
    private final CompactingClient compactor;
    private volatile boolean stopped;

    private Load(List<ClusterMember> servers, Duration thinkTime, long seed, Past past) {
        this.servers = servers;
        this.thinkTime = thinkTime;
        this.random = new SplittableRandom(seed);
        this.recorder = new HistoryRecorder(past.recorder());
        this.watches = new WatchLoad(past.log(), leases::onEvent);
        this.compactor = new CompactingClient(client(0), random.split(), watches::seen);
    }

    /**
     * Starts the default clients.
     *
     * @param thinkTime the shortest pause of a client between two calls
     */
    static Load start(List<ClusterMember> servers, Duration thinkTime, long seed, Past past) {
        var load = new Load(servers, thinkTime, seed, past);
        load.watches.add(servers, WatchLoad.everything());
        for (var server : servers) {
            load.watches.add(List.of(server), WatchLoad.everything().setPrevKv(true));
            load.reader(server);
        }
        var withProgress = WatchLoad.everything().setProgressNotify(true);
        load.watches.add(servers, withProgress.clone().addFilters(FilterType.NOPUT));
        load.watches.add(servers.reversed(), withProgress.setPrevKv(true).addFilters(FilterType.NODELETE));
        load.repeatThrottled(load.compactor.client(), load.compactor::step);
        for (int i = 0; i < WRITERS; i++) load.writer(i);
        for (int i = 0; i < LEASE_HOLDERS; i++) load.leaseHolder(i);
        return load;
    }

    /** Returns a client that begins with the member of this index. */
    private RecordingClient client(int first) {
        return new RecordingClient(servers, first, recorder);
    }

    /**
     * Runs a step this many times on a new thread, or until the load stops. The step returns false to make its client
     * fail over.
     */
    private void repeat(RecordingClient client, long times, BooleanSupplier step) {
        clients.add(
                Thread.ofPlatform().daemon().name("client " + client.number()).start(() -> {
                    try (client) {
                        for (long i = 0; i < times && !stopped; i++) {
                            Await.elapse(thinkTime);
                            if (!step.getAsBoolean()) client.failOver();
                        }
                    }
                }));
    }

    private void repeatThrottled(RecordingClient client, BooleanSupplier step) {
        repeat(client, Long.MAX_VALUE, () -> {
            throttle.pause();
            return stopped || step.getAsBoolean();
        });
    }

    private void writer(int first) {
        var client = client(first);
        var requests = new RandomRequests(client.number(), random.split());
        repeatThrottled(client, () -> switch (requests.choose(16)) {
            case 0 -> client.call(requests.past(watches.seen())).isKnown();
            case 1 -> client.call(requests.one(false)).isKnown();
            case 2, 3 -> client.call(requests.delete()).isKnown();
            case 4, 5, 6, 7, 8 -> client.call(requests.txn(watches.seen())).isKnown();
            // Only actd is tested with revocations, because etcd repeats them after some crashes (track record D8).
            case 9 ->
                ServerUnderTest.underTest() != ServerUnderTest.ACTD || revokeAndGrantAgain(client, requests.revoke());
            default -> client.call(requests.put()).isKnown();
        });
    }

    /** Another client may do the same at the same time. The grant changes no revision, so it is not recorded. */
    private static boolean revokeAndGrantAgain(RecordingClient client, LeaseRevokeRequest revoke) {
        if (!client.call(revoke).isKnown()) return false;
        try {
            client.connection().call(LeaseGrpc.getLeaseGrantMethod(), RandomRequests.grantAgain(revoke));
            return true;
        } catch (StatusRuntimeException e) {
            return e.getStatus().getCode() == Status.Code.FAILED_PRECONDITION; // the lease exists already
        }
    }

    private void reader(ClusterMember server) {
        var client = new RecordingClient(List.of(server), 0, recorder);
        var requests = new RandomRequests(client.number(), random.split());
        repeatThrottled(client, () -> {
            var request =
                    switch (requests.choose(8)) {
                        case 0 -> requests.all(false);
                        case 1 -> requests.all(true);
                        case 2 -> requests.past(watches.seen());
                        case 3, 4 -> requests.one(true);
                        default -> requests.one(false);
                    };
            return client.call(request).isKnown();
        });
    }

    private void leaseHolder(int first) {
        var client = client(first);
        var holder = new LeaseHolder(client, leases, () -> stopped);
        repeatThrottled(client, () -> holder.holdOneLease(RENEWALS));
    }

    /** Adds a client that checks how soon its leases expire. The members must have the default election timeout. */
    public Load checkLeaseExpiry() {
        var client = client(0);
        var holder = new LeaseHolder(client, leases, () -> stopped);
        repeat(client, Long.MAX_VALUE, holder::checkOneExpiry);
        return this;
    }

    /** Puts this many keys with values of 1 MiB, which no client changes afterwards. */
    public Load putLargeValues(int count) {
        // A Put that exceeds a short deadline is usually applied, and every watch would record each repetition.
        try (var client = new RecordingClient(servers, 0, recorder, Await.TIMEOUT)) {
            for (int i = 0; i < count; i++) {
                putUntilDone(client, LARGE_PREFIX.concat(EtcdClient.bytes("" + i)), 1 << 20);
            }
        }
        return this;
    }

    private void putUntilDone(RecordingClient client, ByteString key, int valueBytes) {
        Await.until("a put of " + key.toStringUtf8() + " succeeds", () -> {
            var value = new byte[valueBytes];
            random.nextBytes(value);
            var put = PutRequest.newBuilder().setKey(key).setValue(ByteString.copyFrom(value));
            boolean succeeded = client.call(put.build()) == CallOutcome.SUCCEEDED;
            if (!succeeded) client.failOver();
            return succeeded;
        });
    }

    /** Adds a client that puts keys with a TTL, some of them sequential. Only actd supports them. */
    public void expiringPuts() {
        var client = client(0);
        var sent = new AtomicLong();
        repeatThrottled(client, () -> {
            Await.elapse(BETWEEN_EXPIRING_PUTS);
            var put = ExpiringPuts.put(client.number(), sent.getAndIncrement());
            var options = ExpiringPuts.optionsOf(put);
            var headers = new Metadata();
            headers.put(RecordingClient.header(PutMetadata.TTL), Long.toString(options.getTtlSeconds()));
            headers.put(RecordingClient.header(PutMetadata.SEQUENTIAL), Boolean.toString(options.getSequential()));
            return client.record(put, () -> RecordingClient.send(client.connection(), put, headers))
                    .isKnown();
        });
    }

    /** Adds clients that write and undo under a quota, and retry with request IDs. */
    public void quotaWriters() {
        for (int i = 0; i < QUOTA_WRITERS; i++) {
            var client = client(i);
            var writer = new QuotaWriter(client, random.split(), () -> stopped);
            quotaWriters.add(writer);
            repeatThrottled(client, writer::runRound);
        }
    }

    /** Adds watches of single keys, spread over the members. */
    public Load watchStorm(int count) {
        for (int i = 0; i < count; i++) {
            var create = WatchCreateRequest.newBuilder().setKey(RandomRequests.key(i));
            watches.add(List.of(servers.get(i % servers.size())), create);
        }
        return this;
    }

    /** Begins to grant this many leases at each member. No client renews them. */
    public Load leaseStorm(int atEach) {
        for (int i = 0; i < servers.size(); i++) {
            var client = client(i);
            var holder = new LeaseHolder(client, leases, () -> stopped);
            repeat(client, atEach, () -> holder.holdOneLease(0));
        }
        return this;
    }

    /** Keeps this many random requests in flight on one connection to each member, until the end. */
    public Load addConcurrentRequests(int atEach) {
        floods.add(flood(atEach * servers.size(), RecordingClient.CALL_TIMEOUT, requests -> {
            throttle.pause();
            return requests.any(watches.seen());
        }));
        return this;
    }

    /**
     * Sends at least this many puts as fast as possible, spread over the members, and returns when all have completed.
     */
    public void sendBurst(int inFlight, int count, int valueBytes) {
        var noise = new byte[valueBytes]; // which fills a disk although the store compresses values
        random.nextBytes(noise);
        var padding = ByteString.copyFrom(noise);
        var burst = flood(inFlight, Await.TIMEOUT, requests -> PutRequest.newBuilder()
                .setKey(EtcdClient.bytes("burst/" + requests.choose(BURST_KEYS)))
                .setValue(requests.put().getValue().concat(padding))
                .build());
        floods.add(burst);
        Await.count("puts of a burst", count, burst::completed);
        burst.finish();
    }

    /** Starts a flood whose calls are recorded. Each of its threads is a client. */
    private Flood flood(int inFlight, Duration deadline, Function<RandomRequests, Message> next) {
        var requests = Stream.generate(() -> new RandomRequests(recorder.nextClient(), random.split()))
                .limit(inFlight)
                .toList();
        var connections = servers.stream()
                .map(server -> EtcdClient.connect(server.config().clientUrl(), deadline))
                .toList();
        return new Flood(connections, inFlight, (connection, thread) -> {
            var own = requests.get(thread);
            var request = next.apply(own);
            var server = servers.get(connections.indexOf(connection)).identity();
            var outcome = recorder.call(
                    own.client(), server, request, () -> RecordingClient.send(connection, request, new Metadata()));
            if (!outcome.isKnown()) Await.elapse(AFTER_UNKNOWN_OUTCOME);
        });
    }

    /** Waits until this many writes that begin from now on are acknowledged. */
    public Load awaitWrites(int count) {
        recorder.mark();
        atFullSpeed(() -> Await.count("acknowledged writes", count, recorder::writesSinceMark));
        return this;
    }

    /** Takes these steps while the clients are not throttled. */
    public void atFullSpeed(Runnable steps) {
        throttle.atFullSpeed(steps);
    }

    /** Lets the clients run for this time, and returns whether no write that began in this time was acknowledged. */
    public boolean writesStallFor(Duration time) {
        recorder.mark();
        atFullSpeed(() -> Await.elapse(time));
        return recorder.writesSinceMark() == 0;
    }

    /** Waits until this many leases have expired since the start. */
    public void awaitLeasesExpired(int count) {
        atFullSpeed(() -> Await.count("expired leases", count, leases::expiredCount));
    }

    /** Waits until none of the {@link #extensionCounts} is 0, if the load uses the extensions. */
    public void awaitExtensionsUsed() {
        if (quotaWriters.isEmpty()) return;
        atFullSpeed(() -> Await.pollSlowly("every extension is used", () -> Optional.of(extensionCounts())
                .filter(counts -> !counts.containsValue(0L))));
    }

    /** How often the clients have used actd's extensions, by the rows of the totals of {@code testing/soak}. */
    public Map<String, Long> extensionCounts() {
        var counts = new TreeMap<>(ExtensionCounts.of(recorder.operations()).rows());
        counts.put("quota usages checked", (long) usages().size());
        counts.put(
                "writes repeated with a request ID",
                quotaWriters.stream().mapToLong(QuotaWriter::repeated).sum());
        return counts;
    }

    /** The recorded calls of all clients. */
    public HistoryRecorder recorder() {
        return recorder;
    }

    List<QuotaChecker.Reading> usages() {
        return quotaWriters.stream().flatMap(QuotaWriter::readings).toList();
    }

    LeaseRecorder leases() {
        return leases;
    }

    /** The first revision that these clients may have made. */
    long startRevision() {
        return watches.startRevision();
    }

    /** What the next test on this cluster must know, once this load is finished. */
    Past past() {
        return new Past(recorder, watches.events());
    }

    /** Stops all clients, makes a last put at each member, and waits until every watch has delivered it. */
    History finish() {
        stopped = true;
        floods.forEach(Flood::stop);
        atFullSpeed(() -> {
            floods.forEach(Flood::finish);
            clients.forEach(Load::join);
        });
        compactor.finish();
        awaitExpiryOfAllLeases();
        servers.forEach(this::putLast);
        watches.awaitAll(recorder.lastRevision());
        watches.stop();
        return new History(recorder.withEarlierWrites(), watches.events(), watches.parts(), recorder.mayExpire());
    }

    /** Every lease that is not renewed must expire. */
    private void awaitExpiryOfAllLeases() {
        var all = RangeRequest.newBuilder()
                .setKey(KeyRange.prefixEnd(LARGE_PREFIX))
                .setRangeEnd(KeyRange.ZERO)
                .build();
        Await.pollSlowly("all leases expire", () -> servers.getFirst()
                .tryCall(KVGrpc.getRangeMethod(), all)
                .filter(response -> response.getKvsList().stream()
                        .allMatch(
                                keyValue -> keyValue.getLease() == 0 || RandomRequests.isShared(keyValue.getLease()))));
    }

    private void putLast(ClusterMember server) {
        try (var client = new RecordingClient(List.of(server), 0, recorder)) {
            putUntilDone(client, EtcdClient.bytes("last"), Long.BYTES);
        }
    }

    /** Stops all clients without waiting for their calls. */
    void abandon() {
        stopped = true;
        watches.abandon();
        atFullSpeed(() -> floods.forEach(Flood::close));
    }

    static void join(Thread thread) {
        Await.until(thread + " ends", () -> !thread.isAlive());
    }
}
