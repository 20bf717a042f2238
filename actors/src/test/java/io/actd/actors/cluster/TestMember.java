package io.actd.actors.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import com.google.common.primitives.Bytes;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.actd.actors.Member;
import io.actd.actors.api.MemberChange;
import io.actd.actors.api.MemberEvent;
import io.actd.actors.api.MemberEvent.TransferReason;
import io.actd.actors.api.ReadTask;
import io.actd.actors.api.ResponseCallback;
import io.actd.actors.bootstrap.ClusterInfoService;
import io.actd.actors.dispatch.EventLoopSetup;
import io.actd.actors.lease.LeaseListings;
import io.actd.actors.member.MemberApi;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.member.MemberDependencies;
import io.actd.actors.member.MemberExtensions;
import io.actd.actors.member.MemberReports;
import io.actd.actors.member.StorageSettings;
import io.actd.actors.peer.PeerNetwork;
import io.actd.actors.peer.pekkocluster.PekkoCluster;
import io.actd.actors.peer.transport.NoTls;
import io.actd.actors.peer.transport.TcpNetwork;
import io.actd.actors.watch.OutgoingResponse;
import io.actd.actors.watch.WatchHub;
import io.actd.actors.watch.WatchResponseSink;
import io.actd.actors.watch.WatchStream;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.backend.blob.BlobBackend;
import io.actd.persistence.backend.split.BackendFactory;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.SystemDisk;
import io.actd.persistence.identity.DiskIdentity;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.HashKVRequest;
import io.actd.protocol.api.HashKVResponse;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.protocol.api.LeaseTimeToLiveResponse;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.RequestHeader;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.join.ClusterInfoRequest;
import io.actd.protocol.join.ClusterInfoResponse;
import io.actd.protocol.mvcc.KeyValue;
import io.actd.statemachine.CommandPayload;
import io.actd.statemachine.kv.Range;
import io.actd.statemachine.snapshot.SnapshotEncoder;
import io.actd.statemachine.snapshot.StoreDirectories;
import io.actd.statemachine.testkit.Operations;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.pekko.Done;
import org.apache.pekko.actor.BootstrapSetup;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.jspecify.annotations.Nullable;

/**
 * One member of a {@link TestCluster}, with the requests of its clients. It may be stopped and started several times.
 */
public final class TestMember {
    private static final int SECONDS = 60;
    /** Several members share the heap of the test. */
    private static final long HEAP_BYTES = 256 << 20;
    /** Small, so that segments are deleted after a snapshot. */
    private static final long WAL_SEGMENT_BYTES = 16 << 10;

    public final long id;
    /** Failpoints at which it can crash; kept across restarts. */
    final Failpoints failpoints = new Failpoints();
    /** The metrics that it reports; kept across restarts. */
    final RecordedMetrics metrics = new RecordedMetrics();

    final LimitedDisk volume = new LimitedDisk();

    /** Takes effect at the next start. */
    MemberExtensions extensions = MemberExtensions.NONE;

    private final MemberConfig config;
    private final Clock clock;
    /** Null if it uses sockets. */
    private final @Nullable PeerNetwork network;

    private @Nullable TcpNetwork sockets;
    private final Config systemConfig;
    private MemberReports reports = new MemberReports();
    private @Nullable ActorSystem<Member.Command> system;

    TestMember(MemberConfig config, PeerNetwork network, Clock clock) {
        this.id = config.self().getID();
        this.config = config;
        this.clock = clock;
        this.network = network;
        this.systemConfig = ConfigFactory.load();
    }

    /** A member that reaches its peers over TCP. */
    TestMember(MemberConfig config, Config systemConfig, Clock clock) {
        this.id = config.self().getID();
        this.config = config;
        this.clock = clock;
        this.network = null;
        this.systemConfig = systemConfig;
    }

    // ---- lifecycle

    void start() {
        reports = new MemberReports();
        if (network == null) {
            sockets = new TcpNetwork(metrics, environment(), new NoTls(), PekkoCluster.NONE, urls -> {});
        }
        var peers = Objects.requireNonNullElse(network, sockets);
        var parts = new MemberDependencies(
                environment(),
                new StorageSettings(BackendFactory.NATIVE, WAL_SEGMENT_BYTES, SnapshotEncoder.CHUNK_BYTES),
                peers,
                metrics,
                extensions);
        system = ActorSystem.create(
                Member.create(config, parts, null, reports),
                "actd",
                BootstrapSetup.create(systemConfig).and(new EventLoopSetup()));
        try {
            if (sockets != null) {
                sockets.listen(config.self().getPeerURLsList(), Optional::empty, request -> new CompletableFuture<>());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The ID of its disk, created if it has none. */
    long disk() {
        return DiskIdentity.of(environment(), config.walDir()).disk();
    }

    private Environment environment() {
        return new Environment(clock, volume, new SplittableRandom(id), failpoints, MemoryBudgets.ofHeap(HEAP_BYTES));
    }

    private ActorSystem<Member.Command> system() {
        return Objects.requireNonNull(system, "not started");
    }

    public MemberApi api() {
        return awaitResult(reports.ready);
    }

    /** True if its store is corrupt. Also works while it serves no clients yet. */
    boolean isCorrupt() {
        var api = reports.opened.getNow(null);
        return api != null && api.state().isCorrupt();
    }

    CompletableFuture<MemberApi> ready() {
        return reports.ready;
    }

    boolean isReady() {
        return reports.ready.isDone() && !reports.ready.isCompletedExceptionally();
    }

    /** Its response to a process that asks for the cluster's membership. */
    ClusterInfoResponse describe() {
        var member = reports.opened.getNow(null);
        return member == null
                ? ClusterInfoResponse.getDefaultInstance()
                : ClusterInfoService.describe(member, isReady(), ClusterInfoRequest.getDefaultInstance())
                        .build();
    }

    /** True if it is running and was not rejected by the cluster. */
    boolean isUp() {
        return system != null
                && !reports.ready.isCompletedExceptionally()
                && !system.getWhenTerminated().toCompletableFuture().isDone();
    }

    public void stop() {
        awaitResult(stopLater());
        awaitExit();
    }

    /** Asks it to stop. The future completes when its files are closed. */
    CompletableFuture<Member.Exited> stopLater() {
        system().tell(new Member.Stop());
        return reports.exited;
    }

    /** Waits until it has exited. Returns null if it was told to stop. */
    @Nullable
    Throwable exitCause() {
        return awaitResult(reports.exited).cause();
    }

    /** Completes when it has tried to transfer its leadership. */
    CompletableFuture<Done> prepareStop() {
        return AskPattern.<Member.Command, Done>ask(
                        system(), Member.PrepareStop::new, Duration.ofSeconds(SECONDS), system().scheduler())
                .toCompletableFuture();
    }

    void awaitExit() {
        awaitResult(system().getWhenTerminated().toCompletableFuture());
        if (sockets != null) sockets.close();
    }

    /** Terminates the actor system without a graceful stop. */
    void kill() {
        if (system != null) {
            system.terminate();
            awaitExit();
        }
    }

    // ---- clients

    public CompletableFuture<Outcome> propose(Consumer<InternalRaftRequest.Builder> content) {
        var request = InternalRaftRequest.newBuilder()
                .setHeader(RequestHeader.newBuilder().setID(api().nextRequestId()));
        content.accept(request);
        return ask(callback -> api().propose(CommandPayload.of(request.build()), callback));
    }

    public CompletableFuture<Outcome> put(String key, String value) {
        return put(key, value, 0);
    }

    CompletableFuture<Outcome> put(String key, String value, long lease) {
        return propose(request -> request.setPut(PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8(value))
                .setLease(lease)));
    }

    /** Writes in batches that are shorter than a segment of the log. */
    void write(int puts) {
        var responses = new ArrayList<CompletableFuture<Outcome>>();
        for (int i = 0; i < puts; i++) {
            responses.add(put("k" + i % 100, "v" + i));
            if (i % 100 == 99) responses.forEach(TestMember::ok);
        }
        responses.forEach(TestMember::ok);
    }

    /** A linearizable get; the value, empty if there is none. */
    public CompletableFuture<Outcome> get(String key) {
        return ask(callback -> api().linearizableRead(new ReadTask() {
            @Override
            public void run() {
                callback.complete(range(key));
            }

            @Override
            public void reject(EtcdError error) {
                callback.complete(Outcome.failure(error));
            }
        }));
    }

    public String valueOf(String key) {
        return value(ok(RangeResponse.class, get(key)));
    }

    /** The value in this member's store, read serializably. */
    public String localValueOf(String key) {
        return value((RangeResponse) ((Outcome.Success) range(key)).response());
    }

    private Outcome range(String key) {
        return Operations.read(
                api().state(),
                new Range(RangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(key))
                        .build()));
    }

    private static String value(RangeResponse response) {
        return response.getKvsCount() == 0 ? "" : response.getKvs(0).getValue().toStringUtf8();
    }

    public CompletableFuture<Outcome> grant(long lease, long seconds) {
        return propose(request -> request.setLeaseGrant(
                LeaseGrantRequest.newBuilder().setID(lease).setTTL(seconds)));
    }

    /** Revokes a lease like its lessor, as leader of that term. */
    CompletableFuture<Outcome> revoke(long term, long lease) {
        var request = InternalRaftRequest.newBuilder()
                .setHeader(RequestHeader.newBuilder().setID(api().nextRequestId()))
                .setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease))
                .build();
        return ask(callback -> api().proposeInTerm(term, CommandPayload.of(request), callback));
    }

    public CompletableFuture<Outcome> keepAliveLater(long lease) {
        return ask(callback -> api().forward(LeaseKeepAliveRequest.newBuilder().setID(lease), callback));
    }

    LeaseKeepAliveResponse keepAlive(long lease) {
        return ok(LeaseKeepAliveResponse.class, keepAliveLater(lease));
    }

    LeaseTimeToLiveResponse timeToLive(long lease) {
        return new LeaseListings(api())
                .withKeys(
                        ok(LeaseTimeToLiveResponse.class, ask(callback -> api().forward(
                                        LeaseTimeToLiveRequest.newBuilder().setID(lease), callback))),
                        key -> {});
    }

    public CompletableFuture<Outcome> change(MemberChange change) {
        return ask(callback -> api().changeMembers(change, callback));
    }

    void awaitEvents(int count, Class<? extends MemberEvent> type) {
        TestCluster.await(type.getSimpleName(), () -> metrics.count(type.getSimpleName()) >= count);
    }

    public CompletableFuture<Outcome> transferTo(long to) {
        return ask(callback -> api().transferLeadership(to, TransferReason.REQUESTED, callback));
    }

    /** The values put to that key from a revision on, as a watch on this member reports them. */
    public List<String> watch(String key, long fromRevision) {
        var values = new CopyOnWriteArrayList<String>();
        var opened = new CompletableFuture<ActorRef<WatchStream.Command>>();
        api().watchHub()
                .tell(new WatchHub.Open(
                        new WatchResponseSink() {
                            @Override
                            public void send(List<OutgoingResponse> responses) {
                                for (var response : responses) {
                                    response.readAll()
                                            .getEventsList()
                                            .forEach(e -> values.add(
                                                    e.getKv().getValue().toStringUtf8()));
                                }
                                awaitResult(opened).tell(new WatchStream.Delivered());
                            }

                            @Override
                            public void fail(EtcdError error) {
                                values.add("ended: " + error);
                            }
                        },
                        opened));
        var create = WatchCreateRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setStartRevision(fromRevision);
        var request = WatchRequest.newBuilder().setCreateRequest(create).build();
        awaitResult(opened).tell(new WatchStream.Request(request, () -> {}));
        return values;
    }

    /** Directories of stores on its disk. */
    List<String> stores() {
        return StoreDirectories.list(new SystemDisk(), config.dataDir().resolve("member/snap"));
    }

    /** Changes the value of that key on its disk. The member must not run. */
    void corrupt(String key, String value) {
        var store = config.dataDir().resolve("member").resolve("snap").resolve(stores().getFirst());
        var changed = new WriteBatch();
        try (var engine = BackendFactory.NATIVE.open(store, environment())) {
            try (var records = engine.scan(Bucket.KEY, new byte[0], null)) {
                while (records.next()) {
                    var keyValue = KeyValue.parseFrom(records.value());
                    if (!keyValue.getKey().toStringUtf8().equals(key)) continue;
                    var other = keyValue.toBuilder().setValue(ByteString.copyFromUtf8(value));
                    changed.put(Bucket.KEY, records.key(), other.build().toByteArray());
                }
            }
            engine.write(changed, true);
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError("a record is not a KeyValue", e);
        }
        assertFalse(changed.isEmpty());
    }

    /** Overwrites the content of its blob files, as a failing disk might. */
    void corruptBlobFiles() throws IOException {
        for (var file : blobFiles()) Files.write(file, new byte[(int) Files.size(file)], StandardOpenOption.WRITE);
    }

    /** Flips one bit in the value of a blob file that has this text. */
    void flipBitIn(String text) throws IOException {
        for (var file : blobFiles()) {
            var content = Files.readAllBytes(file);
            int at = Bytes.indexOf(content, text.getBytes(StandardCharsets.UTF_8));
            if (at < 0) continue;
            content[at] ^= 1;
            Files.write(file, content, StandardOpenOption.WRITE);
            return;
        }
        throw new AssertionError("no blob file has " + text);
    }

    /** Makes its store impossible to open. The member must not run. */
    void deleteManifestName() throws IOException {
        Files.delete(config.dataDir()
                .resolve("member/snap")
                .resolve(stores().getFirst())
                .resolve("CURRENT"));
    }

    private List<Path> blobFiles() throws IOException {
        try (var files = Files.walk(config.dataDir())) {
            var blobs = files.filter(file -> file.getParent().endsWith(BlobBackend.BLOBS))
                    .sorted()
                    .toList();
            assertFalse(blobs.isEmpty());
            return blobs;
        }
    }

    HashKVResponse hash() {
        return (HashKVResponse)
                ((Outcome.Success) api().state().maintenance().hashKv(HashKVRequest.getDefaultInstance())).response();
    }

    /** Waits until the log in memory is as short as it can be. */
    void awaitShortLog() {
        // The second flush starts only after the first was reported, and the read completes after that report.
        for (int i = 0; i < 2; i++) {
            ok(put("flushed", "" + i));
            TestCluster.await("flushed", () -> api().state().store().backend().bufferedBytes() == 0);
        }
        ok(get("flushed"));
    }

    // ---- responses

    private static CompletableFuture<Outcome> ask(Consumer<ResponseCallback> request) {
        var response = new CompletableFuture<Outcome>();
        request.accept(response::complete);
        return response;
    }

    public static <T> T awaitResult(CompletableFuture<T> response) {
        return response.orTimeout(SECONDS, TimeUnit.SECONDS).join();
    }

    public static <T extends Message> T ok(Class<T> type, CompletableFuture<Outcome> response) {
        Outcome outcome = awaitResult(response);
        return type.cast(assertInstanceOf(Outcome.Success.class, outcome, outcome::toString)
                .response());
    }

    public static void ok(CompletableFuture<Outcome> response) {
        Outcome outcome = awaitResult(response);
        assertInstanceOf(Outcome.Success.class, outcome, outcome::toString);
    }

    static void assertRejected(EtcdError error, CompletableFuture<Outcome> response) {
        assertEquals(Outcome.failure(error), awaitResult(response));
    }

    @Override
    public String toString() {
        return "member " + id;
    }
}
