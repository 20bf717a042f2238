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
import io.actd.testkit.check.History;
import io.actd.testkit.check.LeaderTerms;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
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
    private static final int FLOOD_KEYS = 100;
    private static final int PROBES_A_SECOND = 40;
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Duration BULK_PATIENCE = Duration.ofMinutes(5);

    private final List<ServerEndpoint> servers;
    private final SplittableRandom random;
    private final HistoryRecorder recording;
    private final LeaseRecorder leases = new LeaseRecorder();
    private final WatchLoad watches;
    private final List<Thread> clients = new ArrayList<>();
    private final List<Thread> bulk = new ArrayList<>();
    private final CompactingClient compactor;
    private volatile @Nullable JetcdApplication jetcd;
    private Duration leaseDelay = Duration.ZERO;
    private volatile boolean clientsEnd;
    private long endNanos; // when the last watch stopped

    private Load(List<? extends ServerEndpoint> servers, HistoryRecorder recording, long seed) {
        this.servers = List.copyOf(servers);
        this.recording = recording;
        this.random = new SplittableRandom(seed);
        this.watches = new WatchLoad(recording.logged(), leases::saw);
        RecordingClient client = new RecordingClient(recording.nextClient(), this.servers, 0, recording);
        this.compactor = new CompactingClient(client, random.split(), this::seen);
    }

    /** Starts the default clients for these members and records their calls. */
    public static Load start(List<? extends ServerEndpoint> servers, HistoryRecorder recording, long seed) {
        Load load = new Load(servers, recording, seed);
        load.watches.add(load.servers, WatchLoad.everything());
        for (ServerEndpoint server : load.servers) {
            load.watches.add(List.of(server), WatchLoad.everything().setPrevKv(true));
            load.reader(server);
        }
        WatchCreateRequest.Builder noted = WatchLoad.everything().setProgressNotify(true);
        load.watches.add(load.servers, noted.clone().addFilters(FilterType.NOPUT));
        load.watches.add(load.servers.reversed(), noted.setPrevKv(true).addFilters(FilterType.NODELETE));
        load.start("compactor", load.compactor.client(), () -> load.compactor.step(() -> load.clientsEnd));
        for (int i = 0; i < WRITERS; i++) {
            load.writer(i);
        }
        for (int i = 0; i < LEASE_HOLDERS; i++) {
            load.leaseHolder(i);
        }
        return load;
    }

    private void writer(int first) {
        RecordingClient client = new RecordingClient(recording.nextClient(), servers, first, recording);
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
        RecordingClient client = new RecordingClient(recording.nextClient(), List.of(server), 0, recording);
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
        RecordingClient client = new RecordingClient(recording.nextClient(), servers, first, recording);
        LeaseHolder holder = new LeaseHolder(client, leases, () -> clientsEnd);
        start("lease holder", client, holder::liveOnce);
    }

    /** Adds an application that uses jetcd to write, read, watch all keys and hold leases. */
    public Load jetcd(List<URI> endpoints) {
        JetcdApplication party;
        synchronized (compactor) { // no compaction until jetcd's watch exists
            party = new JetcdApplication(endpoints, recording, () -> clientsEnd);
            jetcd = party;
        }
        clients.addAll(party.start(random.split(), leases));
        party.awaitWrites(1);
        return this;
    }

    /** Waits for this many further writes of jetcd. */
    public Load awaitJetcd(int writes) {
        JetcdApplication party = jetcd;
        if (party == null) {
            throw new IllegalStateException("there is no jetcd");
        }
        party.awaitWrites(writes);
        return this;
    }

    /** Keeps this many random requests in flight at each member until the end. */
    public Load crowd(int inFlight) {
        for (ServerEndpoint server : servers) {
            int client = recording.nextClient();
            RandomRequests requests = new RandomRequests(client, random.split());
            ConcurrentLoad flood =
                    new ConcurrentLoad(inFlight, number -> requests.any(seen()), new LoadCounters(recording, client));
            clients.add(Thread.ofPlatform()
                    .daemon()
                    .name("crowd " + client)
                    .start(() -> flood.run(server, () -> clientsEnd)));
        }
        return this;
    }

    /**
     * Adds a client that puts at a fixed rate at every member until the end, without waiting for earlier responses.
     * When a leader is lost, a client that waits would measure its own timeout.
     */
    public Load probe() {
        int client = recording.nextClient();
        ConcurrentLoad flood = new ConcurrentLoad(
                0, ConcurrentLoad.puts("probe " + client, 1, 0), new LoadCounters(recording, client));
        clients.add(Thread.ofPlatform()
                .daemon()
                .name("probe " + client)
                .start(() -> flood.pour(servers, servers.size() * PROBES_A_SECOND, () -> clientsEnd)));
        return this;
    }

    /** Adds watches of single keys, spread over the members. */
    public Load watchStorm(int howMany) {
        for (int i = 0; i < howMany; i++) {
            watches.add(
                    List.of(servers.get(i % servers.size())),
                    WatchCreateRequest.newBuilder().setKey(RandomRequests.key(i)));
        }
        return this;
    }

    /** Begins to grant this many leases at each member. No client renews them. */
    public Load leaseStorm(int atEach) {
        for (int i = 0; i < servers.size(); i++) {
            RecordingClient client = new RecordingClient(recording.nextClient(), servers, i, recording);
            LeaseHolder holder = new LeaseHolder(client, leases, () -> clientsEnd);
            clients.add(Thread.ofPlatform().daemon().name("lease storm " + i).start(() -> holder.leave(atEach)));
        }
        return this;
    }

    /** Allows leases to expire later by this delay. */
    public Load leasesMayEndLaterBy(Duration delay) {
        leaseDelay = delay;
        return this;
    }

    Duration leaseDelay() {
        return leaseDelay;
    }

    /** Waits until this many leases have expired since the start. */
    public Load awaitLeasesEnded(int howMany) {
        Await.until(howMany + " leases expire", PATIENCE, () -> leases.ended() >= howMany);
        return this;
    }

    /** Puts values as fast as possible with this many requests in flight; returns when all have completed. */
    public LoadResult flood(int inFlight, int howMany, int valueBytes) {
        int client = recording.nextClient();
        LoadCounters tally = new LoadCounters(recording, client);
        long begin = System.nanoTime();
        new ConcurrentLoad(
                        inFlight / servers.size() + 1,
                        ConcurrentLoad.puts("flood " + client, FLOOD_KEYS, valueBytes),
                        tally)
                .run(servers, howMany);
        return tally.pace(howMany, System.nanoTime() - begin);
    }

    /** Puts values at this rate without waiting for responses; returns when all have completed. */
    public LoadResult pour(double perSecond, Duration time, int valueBytes) {
        int client = recording.nextClient();
        LoadCounters tally = new LoadCounters(recording, client);
        long begin = System.nanoTime();
        int sent = new ConcurrentLoad(0, ConcurrentLoad.puts("flood " + client, FLOOD_KEYS, valueBytes), tally)
                .pour(servers, (int) perSecond, () -> System.nanoTime() - begin > time.toNanos());
        return tally.pace(sent, System.nanoTime() - begin);
    }

    /** Begins to send random requests to each member as fast as possible, with this many in flight. */
    public Load bulk(int inFlight, int atEach) {
        for (ServerEndpoint server : servers) {
            int client = recording.nextClient();
            RandomRequests requests = new RandomRequests(client, random.split());
            ConcurrentLoad flood =
                    new ConcurrentLoad(inFlight, number -> requests.any(seen()), new LoadCounters(recording, client));
            bulk.add(Thread.ofPlatform()
                    .daemon()
                    .name("bulk " + client)
                    .start(() -> flood.run(List.of(server), atEach)));
        }
        return this;
    }

    /** Waits for the end of {@link #bulk}. */
    public Load awaitBulk() {
        bulk.forEach(thread -> join(thread, BULK_PATIENCE));
        return this;
    }

    private void start(String what, RecordingClient client, BooleanSupplier step) {
        clients.add(Thread.ofPlatform()
                .daemon()
                .name(what + " " + client.number())
                .start(() -> client.repeat(step, () -> clientsEnd)));
    }

    /** Waits until this many writes that begin from now on are acknowledged. */
    public Load awaitWrites(int howMany) {
        recording.mark();
        Await.until(howMany + " acknowledged writes", PATIENCE, () -> recording.writesSinceMark() >= howMany);
        return this;
    }

    /** Lets the clients run for this time, and checks that a write is acknowledged. */
    public Load goOn(Duration time) {
        long until = System.nanoTime() + time.toNanos();
        awaitWrites(1);
        Await.until("time passes", PATIENCE.plus(time), () -> System.nanoTime() >= until);
        return this;
    }

    /** Lets the clients run for this time; prints and returns the number of acknowledged writes a second. */
    public double writesPerSecond(String when, Duration time) {
        long begin = System.nanoTime();
        goOn(time);
        double each = recording.writesSinceMark() * 1e9 / (System.nanoTime() - begin);
        System.out.printf("%s: %.0f writes/s, p99 %.0f ms%n", when, each, recording.p99SinceMark());
        return each;
    }

    /** The longest time since then in which no write was acknowledged. */
    public Duration silenceSince(long nanos) {
        return Duration.ofNanos(recording.longestSilenceNanos(nanos, System.nanoTime()));
    }

    /** The time from that moment to the first write acknowledged by a new leader. */
    public Duration untilAnotherLed(long nanos) {
        return Duration.ofNanos(new LeaderTerms(recording.ofThisStory()).firstSeenAfter(nanos) - nanos);
    }

    /** Waits this long, and returns whether no write that began in this time was acknowledged. */
    public boolean standsStill(Duration time) {
        recording.mark();
        long until = System.nanoTime() + time.toNanos();
        Await.until("time passes", PATIENCE.plus(time), () -> System.nanoTime() >= until);
        return recording.writesSinceMark() == 0;
    }

    /** The recorded calls of all clients. */
    public HistoryRecorder recording() {
        return recording;
    }

    /** The revision up to which the recorded log and jetcd's watch have all events. */
    private long seen() {
        JetcdApplication party = jetcd;
        return party == null ? watches.seen() : Math.min(watches.seen(), party.lastRevision());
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
        JetcdApplication party = jetcd;
        if (party != null) {
            party.awaitWrites(1); // jetcd must be able to write again after all faults
        }
        clientsEnd = true;
        clients.forEach(Load::join);
        compactor.finish();
        long last = putAtEveryMember();
        watches.awaitAll(last, PATIENCE);
        if (party != null) {
            party.finish(last);
        }
        watches.end(party == null ? last : Math.max(last, party.lastRevision()), PATIENCE);
        endNanos = System.nanoTime();
        List<History.Watch> parts = new ArrayList<>(watches.parts());
        if (party != null) {
            parts.addAll(party.watched());
        }
        return new History(recording.operations(), recording.log(watches.events()), parts, recording.mayExpire());
    }

    /** Describes wrong events that jetcd delivered. */
    List<String> problemsOfJetcd(List<Event> log) {
        JetcdApplication party = jetcd;
        return party == null ? List.of() : party.problems(log);
    }

    private long putAtEveryMember() {
        for (ServerEndpoint server : servers) {
            try (RecordingClient client = new RecordingClient(recording.nextClient(), List.of(server), 0, recording)) {
                Await.until("a put goes through at " + server.identity(), PATIENCE, () -> {
                    boolean done =
                            client.call(KVGrpc.getPutMethod(), lastWords(client.number())) == CallOutcome.ANSWERED;
                    if (!done) {
                        client.moveOn();
                    }
                    return done;
                });
            }
        }
        return recording.lastRevision();
    }

    private PutRequest lastWords(int client) {
        return PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("last"))
                .setValue(ByteString.copyFromUtf8("words of " + client + ", " + random.nextLong()))
                .build();
    }

    /** Stops all clients without waiting for them. */
    public void abandon() {
        clientsEnd = true;
        watches.abandon();
    }

    private static void join(Thread thread) {
        join(thread, PATIENCE);
    }

    static void join(Thread thread, Duration patience) {
        try {
            if (!thread.join(patience)) {
                throw new AssertionError(thread + " does not terminate");
            }
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }
}
