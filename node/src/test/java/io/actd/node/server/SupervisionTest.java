package io.actd.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.base.CaseFormat;
import com.google.common.base.Splitter;
import com.google.protobuf.ByteString;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.actd.actors.peer.PeerAddress;
import io.actd.actors.peer.PeerNetwork;
import io.actd.actors.peer.PeerTransport;
import io.actd.node.config.NodeConfig;
import io.actd.persistence.environment.Failpoints;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import io.actd.testkit.Rotation;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ref.WeakReference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.apache.pekko.actor.ActorIdentity;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.Identify;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Fails each actor of the table in ARCHITECTURE.md, once and then permanently. A message of a wrong type makes any
 * actor throw.
 */
@Tag("slow")
class SupervisionTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final String ENDS = "The member ends.";
    private static final String STOPS = "It stops.";

    private final Queue<String> exits = new ConcurrentLinkedQueue<>();
    private final Failpoints failpoints = new Failpoints();
    private volatile PeerTransport peers;
    private Map<String, String> flags;
    private Node node;

    record Row(String actor, String once, String repeated) {}

    /** A sender needs a second member, so {@code ClusterSnapshotTest} fails it. A standby has its own test. */
    static List<Row> table() throws IOException {
        return Files.readAllLines(Path.of("../ARCHITECTURE.md")).stream()
                .dropWhile(line -> !line.startsWith("| Actor |"))
                .skip(2)
                .takeWhile(line -> line.startsWith("|"))
                .map(line -> Splitter.on('|').trimResults().splitToList(line.replace("`", "")))
                .map(cells -> new Row(actorName(cells.get(1)), cells.get(3), cells.get(4)))
                .filter(row ->
                        !row.actor().equals("snapshot-sender") && !row.actor().startsWith("standby"))
                .toList();
    }

    /** The small size draws two actors for each pair of outcomes. */
    static List<Row> sample() throws IOException {
        var byOutcomes = table().stream()
                .collect(Collectors.groupingBy(
                        row -> row.once() + row.repeated(), LinkedHashMap::new, Collectors.toList()));
        return byOutcomes.values().stream()
                .flatMap(alike -> Rotation.someOf(2, alike).stream())
                .toList();
    }

    private static String actorName(String className) {
        return CaseFormat.UPPER_CAMEL.to(CaseFormat.LOWER_HYPHEN, className).replaceFirst("^(leader|attribute)-", "");
    }

    @BeforeEach
    void configure(@TempDir Path dir) {
        flags = MemberFlags.of("m1", dir.resolve("m1"), "http://127.0.0.1:0", "http://127.0.0.1:" + Ports.free());
    }

    @AfterEach
    void stop() {
        node.stop();
    }

    @Test
    void runningMember_hasExactlyTheActorsOfTheTable(@TempDir Path dir) throws Exception {
        startWithAllActors(dir);
        var listed = table().stream().map(Row::actor).collect(Collectors.toSet());
        listed.forEach(this::find);
        var probe = TestProbe.create(ActorIdentity.class, node.processor().system());
        var classic = node.processor().system().classicSystem();
        for (var path : List.of("/user/*", "/user/*/*")) {
            classic.actorSelection(path).tell(new Identify(""), Adapter.toClassic(probe.ref()));
        }
        var found = new HashSet<>(Set.of("peer", "stream", "pipeline", "service-checker"));
        while (!found.containsAll(listed)) {
            probe.receiveMessage(TIMEOUT)
                    .getActorRef()
                    .ifPresent(actor -> found.add(actor.path().name().replaceFirst("-\\d+$", "")));
        }
        assertEquals(listed, found);
    }

    @ParameterizedTest
    @MethodSource("sample")
    void actorFails_asTheTableSays(Row row, @TempDir Path dir) throws Exception {
        startWithAllActors(dir);
        var member = node.member();
        long revision = put();
        var actor = find(row.actor());
        actor.tell("a wrong type", null);
        switch (row.once()) {
            case "It restarts." -> {
                assertEquals(actor, find(row.actor()));
                assertEquals(revision + 1, put());
                assertSame(member, node.member());
            }
            case "The member reopens." -> {
                await("a new instance", () -> node.member() != member);
                assertEquals(revision + 1, put());
            }
            default -> awaitOutcome(row.once(), row.actor(), () -> {});
        }
        if (row.repeated().isEmpty()) return;
        assertEquals(List.of(), List.copyOf(exits));
        awaitOutcome(row.repeated(), row.actor(), () -> lookUp(row.actor())
                .ifPresent(next -> next.tell("a wrong type", null)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"actor-standby", "actor-standby-seeder"})
    void actorOfAStandbyFails_restartsUntilTheMemberEnds(String failpoint) throws Exception {
        var failures = new AtomicInteger();
        failpoints.arm(failpoint, name -> {});
        flags.put("standby-of", "http://127.0.0.1:" + Ports.free());
        start();
        failpoints.arm(failpoint, name -> {
            failures.incrementAndGet();
            throw new IllegalStateException("a bug");
        });
        await("the end of the member", () -> !exits.isEmpty());
        assertTrue(exits.peek().contains("actor standby"), exits::peek);
        assertTrue(failures.get() > 2);
    }

    @Test
    void memberReopens_freesItsStoreAndForcesNoNewCluster() throws Exception {
        start();
        node.stop();
        flags.put("force-new-cluster", "true");
        start();
        var incarnation = node.member().disk().incarnation();
        var store = new WeakReference<>(node.member().state().store());
        find("applier").tell("a wrong type", null);
        await("the old store is collected", () -> {
            System.gc();
            return store.refersTo(null);
        });
        assertEquals(incarnation, node.member().disk().incarnation());
    }

    @Test
    void applierHasAnIoError_memberEndsAtOnce() throws Exception {
        failpoints.arm("actor-applier", name -> {});
        start();
        failpoints.arm("actor-applier", name -> {
            failpoints.disarm(name);
            throw new UncheckedIOException(new IOException("a failed sync"));
        });
        node.member().afterFlush();
        awaitOutcome(ENDS, "applier", () -> {});
    }

    private void awaitOutcome(String outcome, String actor, Runnable fail) {
        await(outcome, () -> {
            fail.run();
            return !exits.isEmpty() || (outcome.equals(STOPS) && lookUp(actor).isEmpty());
        });
        assertEquals(outcome, exits.isEmpty() ? STOPS : ENDS);
        if (exits.isEmpty()) put();
        else assertTrue(exits.peek().contains("actor " + actor.replace("scrubber", "store-repairer")), exits::peek);
    }

    @Test
    void noSpaceForWal_memberEndsWithTheReasonAndRestartsWithItsWrites() throws Exception {
        start();
        long acknowledged = put();
        failpoints.arm("wal-after-write-before-sync", name -> {
            throw new UncheckedIOException(new IOException("No space left on device"));
        });
        assertEquals(Outcome.failure(EtcdError.STOPPED), tryPut());
        node.terminated().toCompletableFuture().get(1, TimeUnit.MINUTES);
        var reason = exits.remove();
        assertTrue(reason.endsWith("No space left on device"), reason);

        failpoints.disarm("wal-after-write-before-sync");
        start();
        assertTrue(put() > acknowledged);
    }

    private void startWithAllActors(Path dir) throws StartupException {
        flags.remove("initial-cluster");
        for (var flag : MemberFlags.managed(List.of("m1"), List.of(flags.get("listen-peer-urls")), dir)) {
            flags.put(flag.substring(2, flag.indexOf('=')), flag.substring(flag.indexOf('=') + 1));
        }
        flags.put("listen-management-urls", "http://127.0.0.1:" + Ports.free());
        // A managed member listens for an existing cluster for two election timeouts, before it creates one.
        flags.put("heartbeat-interval", "50");
        flags.put("election-timeout", "250");
        flags.put("voters", "3");
        flags.put("health-check-networks", "127.0.0.0/8");
        flags.put("auto-compaction-retention", "1h");
        start();
        peers.introduce(new PeerAddress(7, List.of()));
    }

    private void start() throws StartupException {
        node = Node.start(NodeConfig.parse(flags), failpoints, new HostProcess() {
            @Override
            public Config overrides() {
                return ConfigFactory.parseString("actd.supervision { restart.max-restarts = 2,"
                        + " slow-restart.max-restarts = 2, reopen.max-restarts = 1 }");
            }

            @Override
            public PeerNetwork network(PeerNetwork network) {
                return (guardian, self, listener) -> peers = network.open(guardian, self, listener);
            }

            @Override
            public void onExit(NodeExit exit, String reason) {
                exits.add(reason);
            }
        });
    }

    private long put() {
        assertInstanceOf(Outcome.Success.class, tryPut());
        return node.member().state().store().revision();
    }

    private Outcome tryPut() {
        var put =
                InternalRaftRequest.newBuilder().setPut(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")));
        var outcome = new CompletableFuture<Outcome>();
        node.member().propose(node.member().internalCommand(put), outcome::complete);
        return outcome.orTimeout(1, TimeUnit.MINUTES).join();
    }

    private ActorRef find(String name) {
        return Polling.await(name, TIMEOUT, () -> lookUp(name));
    }

    /** The health checker opens the first watch stream. */
    private Optional<ActorRef> lookUp(String name) {
        var parent =
                switch (name) {
                    case "peer", "stream", "pipeline", "service-checker" -> "/system/";
                    case "applier", "wal-writer" -> "/user/raft-node/";
                    case "scrubber" -> "/user/store-repairer/";
                    case "watch-stream" -> "/user/watch-hub/";
                    case "pekko-cluster" -> "/user/reachability-monitor/";
                    default -> "/user/";
                };
        try {
            var selection = node.processor()
                    .system()
                    .classicSystem()
                    .actorSelection(parent + name + (name.equals("watch-stream") ? "-1" : "*"));
            return Optional.of(selection
                            .resolveOne(TIMEOUT)
                            .toCompletableFuture()
                            .applyToEither(node.terminated().thenApply(none -> null), ref -> ref))
                    .map(CompletableFuture::join);
        } catch (CompletionException | IllegalStateException absent) {
            return Optional.empty();
        }
    }

    private static void await(String what, BooleanSupplier condition) {
        Polling.await(
                what, TIMEOUT, Duration.ofMillis(50), () -> Optional.of(true).filter(any -> condition.getAsBoolean()));
    }
}
