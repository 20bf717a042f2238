package io.actd.pekko.embedded;

import static java.util.Objects.requireNonNullElse;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import io.actd.client.Keys;
import io.actd.client.Settings;
import io.actd.client.Store;
import io.actd.client.StoreException;
import io.actd.client.StoreUnavailableException;
import io.actd.client.Tls;
import io.actd.pekko.ActdStore;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import io.actd.testkit.TestCa;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.Props;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.sharding.ClusterSharding;
import org.apache.pekko.cluster.sharding.ClusterShardingSettings;
import org.apache.pekko.cluster.sharding.ShardRegion;
import org.apache.pekko.pattern.Patterns;
import org.apache.pekko.persistence.AbstractPersistentActor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;
import org.slf4j.event.KeyValuePair;

/** Runs the nodes of an application in one JVM. Node 1 has the address 127.0.0.1, node 2 has 127.0.0.2, and so on. */
class EmbeddedStoreIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(Integer.getInteger("actd.timeout", 180));
    private static final String SINGLE = "actd.embedded { allow-fewer-initial-members = on, initial-members = [n1] }\n";
    private static final String CLIENT = "pekko.cluster.roles = [client]\n";

    /** The ports of Artery, of the clients and of the peers. */
    private final int[] ports = Ports.free(3);

    private final List<ActorSystem> nodes = new ArrayList<>();
    private final Queue<String> log = new ConcurrentLinkedQueue<>();
    private final Set<Path> dataDirs = ConcurrentHashMap.newKeySet();
    private final Logger logger = (Logger) LoggerFactory.getLogger("io.actd");
    private final AtomicInteger entityStarts = new AtomicInteger();

    @TempDir
    Path dir;

    /** Persists each string, and replies with its sequence number. A number only asks for the last one. */
    private static final class Counter extends AbstractPersistentActor {
        Counter(AtomicInteger starts) {
            starts.incrementAndGet();
        }

        @Override
        public String persistenceId() {
            return "counter";
        }

        @Override
        public Receive createReceiveRecover() {
            return receiveBuilder().matchAny(event -> {}).build();
        }

        @Override
        public Receive createReceive() {
            return receiveBuilder()
                    .match(
                            String.class,
                            event -> persist(event, done -> getSender().tell(lastSequenceNr(), getSelf())))
                    .match(Integer.class, read -> getSender().tell(lastSequenceNr(), getSelf()))
                    .build();
        }
    }

    @BeforeEach
    void prepare() throws IOException {
        Files.writeString(dir.resolve("secret"), UUID.randomUUID().toString());
        var appender = new AppenderBase<ILoggingEvent>() {
            @Override
            protected void append(ILoggingEvent event) {
                log.add(event.getFormattedMessage());
                for (var pair : requireNonNullElse(event.getKeyValuePairs(), List.<KeyValuePair>of())) {
                    if (pair.key.equals("data-dir")) dataDirs.add(Path.of(pair.value.toString()));
                }
            }
        };
        appender.start();
        logger.addAppender(appender);
    }

    @AfterEach
    void close() {
        stop(nodes.toArray(ActorSystem[]::new));
        logger.detachAndStopAllAppenders();
    }

    @Test
    @Tag("slow")
    void nodesStartAndStop_journalOutlastsTheEntitiesAndNeedsNoGossipAfterwards() throws Exception {
        var client = start(9, CLIENT);
        var first = start(1, "");
        var second = start(2, "");
        formCluster(client, first, second);
        var reply = Patterns.ask(shardRegion(client), "a", TIMEOUT);
        awaitLog("nodes with the role actd known so far: 2");
        awaitLog("bootstrapping needs all initial members: n3");
        assertEquals(0, entityStarts.get());
        assertFalse(join(new MemberHealthCheck(first).get()));

        var third = start(3, "");
        formCluster(client, third);
        assertEquals(1L, join(reply));
        assertEquals(1, entityStarts.get());
        awaitReady(client, first, second, third);

        // The client's last write comes when the others have nothing but their members left to stop.
        var released = new CompletableFuture<Done>();
        CoordinatedShutdown.get(client).addTask(CoordinatedShutdown.PhaseServiceStop(), "hold", () -> released);
        client.terminate();
        await("the client's shutdown", () -> stoppingNodes(client) == 1);
        var members = List.of(first, second, third);
        members.forEach(ActorSystem::terminate);
        await(
                "the others to leave",
                () -> members.stream().allMatch(node -> Cluster.get(node).isTerminated())
                        && stoppingNodes(client) == 1);
        for (long count = 2; count <= 50; count++) assertEquals(count, count(client));
        assertTrue(members.stream().allMatch(EmbeddedStore::isReady));
        released.complete(Done.getInstance());
        stop(client, first, second, third);

        var restarted = start(1, "");
        awaitReady(restarted, start(2, ""));
        assertEquals(51L, count(restarted));
        assertTrue(Cluster.get(restarted).state().members().isEmpty());
    }

    @Test
    @Tag("slow")
    void emptyNodesFormTheirOwnPekkoCluster_createNoSecondStore() throws Exception {
        ActorSystem[] original = {start(1, ""), start(2, ""), start(3, "")};
        formCluster(original);
        awaitReady(original);
        assertEquals(1L, count(original[0]));
        stop(original);

        // They are as many as the voters, and one has the name of an initial member.
        log.clear();
        ActorSystem[] empty = {start(4, "actd.embedded.name = n1"), start(5, ""), start(6, "")};
        formCluster(empty);
        awaitLog("nodes with the role actd known so far: 3");
        awaitLog("bootstrapping needs all initial members");
        assertTrue(Stream.of(empty).noneMatch(EmbeddedStore::isReady));

        // Two disks return at new addresses, so only the gossip can tell where they are.
        Files.move(dir.resolve("n2"), dir.resolve("n7"));
        Files.move(dir.resolve("n3"), dir.resolve("n8"));
        formCluster(empty[0], start(7, "actd.embedded.name = n2"), start(8, "actd.embedded.name = n3"));
        awaitReady(empty);
        assertEquals(2L, count(empty[0]));
    }

    @Test
    @Tag("slow")
    void withTls_admitsOnlyClientsWithACertificateAndMembersWithTheSecret() throws Exception {
        new TestCa(dir, "ca.crt").issue("node", "node", "127.0.0.1", "127.0.0.2", "127.0.0.3");
        var tls = SINGLE + """
                actd.tls { trusted-ca = "%1$s/ca.crt", certificate = "%1$s/node.crt", key = "%1$s/node.key" }
                """.formatted(dir);
        var wrong = Files.writeString(dir.resolve("wrong"), UUID.randomUUID().toString());
        var first = start(1, tls);
        var second = start(2, tls);
        formCluster(first, second);
        awaitReady(first, second);
        assertEquals(1L, count(second));

        formCluster(first, start(3, tls + "actd.embedded.peer-secret-file = \"" + wrong + "\""));
        awaitLog("peer secret is wrong or missing");
        var settings = Settings.of("127.0.0.1:" + ports[1]).withTls(new Tls(dir.resolve("ca.crt"), null, null));
        try (var anonymous = Store.connect(settings)) {
            assertThrows(StoreUnavailableException.class, () -> anonymous.get("a"));
        }
        assertEquals(2, ActdStore.get(first).store().cluster().members().size());
    }

    @Test
    @Tag("slow")
    void journalWithItsOwnEndpointsAndTls_writesOnlyToThatStore() throws Exception {
        new TestCa(dir, "ca.crt").issue("node", "node", "127.0.0.1");
        var tls = """
                tls { trusted-ca = "%1$s/ca.crt", certificate = "%1$s/node.crt", key = "%1$s/node.key" }
                """.formatted(dir);
        var external = start(1, SINGLE + "actd." + tls);
        var application = start(2, SINGLE + """
                actd.embedded.name = n1
                eu-journal = ${actd.journal} { endpoints = "https://127.0.0.1:%d", prefix = "eu/", %s }
                pekko.persistence.journal.plugin = eu-journal
                """.formatted(ports[1], tls));
        formCluster(external);
        formCluster(application);
        awaitReady(external, application);

        assertEquals(1L, count(application));
        assertTrue(ActdStore.get(external).store().get("eu/journal-id/counter").isPresent());
        assertEquals(
                0, ActdStore.get(application).store().getAll(Keys.prefix("eu/")).count());
    }

    @Test
    @Tag("slow")
    void memberCannotStart_nodeShutsDown() throws Exception {
        assertThrows(ConfigException.class, () -> start(2, "actd.embedded.flags.no-such-flag = 1"));
        try (var taken = new ServerSocket(ports[2], 1, InetAddress.getLoopbackAddress())) {
            var node = start(1, SINGLE);
            join(node.getWhenTerminated());
            assertEquals(
                    Optional.of(new EmbeddedStore.MemberFailed()),
                    CoordinatedShutdown.get(node).getShutdownReason());
            assertThrows(CompletionException.class, () -> join(EmbeddedStore.available(node)));
            awaitLog("shutting down, because the member has failed");
        }
    }

    @Test
    @Tag("slow")
    void memberIsDrained_nodeContinuesAsAClient() throws Exception {
        var second = start(2, "");
        ActorSystem[] all = {start(1, ""), second, start(3, ""), start(4, "")};
        formCluster(all);
        awaitReady(all);
        var cluster = ActdStore.get(all[0]).store().cluster();
        cluster.removeMember(cluster.status("http://127.0.0.2:" + ports[1]).memberId());
        awaitLog("this node continues as a client");
        awaitReady(second);
        assertEquals(1L, count(second));
    }

    @Test
    @Tag("slow")
    void storeIsFull_shardStillGetsItsLeaseAndTheEntityRecovers() throws Exception {
        var node = start(1, SINGLE + """
                actd.embedded.flags.quota-backend-bytes = 1000000
                pekko.cluster { roles += client, sharding { remember-entities = on, remember-entities-store = eventsourced } }
                """);
        formCluster(node);
        awaitReady(node);
        assertEquals(1L, count(node));
        var store = ActdStore.get(node).store();
        // A single large put would raise an alarm that clears itself, because the store would still have room.
        assertThrows(StoreException.class, () -> {
            for (int i = 0; i < 1000; i++) store.put("filler/" + i, "x".repeat(20_000));
        });
        assertThrows(StoreException.class, () -> store.put("small", ""));

        assertEquals(1L, join(Patterns.ask(shardRegion(node), 0, TIMEOUT)));
        assertThrows(StoreException.class, () -> store.put("small", ""));
    }

    @Test
    @Tag("slow")
    void applicationOccupiesItsDispatchers_memberStillStops() throws Exception {
        var node = start(1, SINGLE + """
                pekko.actor.default-dispatcher { executor = thread-pool-executor, thread-pool-executor.fixed-pool-size = 1 }
                pekko.actor.default-blocking-io-dispatcher.thread-pool-executor.fixed-pool-size = 1
                """);
        awaitReady(node);
        var released = new CompletableFuture<Done>();
        try {
            node.dispatcher().execute(released::join);
            node.dispatchers()
                    .lookup("pekko.actor.default-blocking-io-dispatcher")
                    .execute(released::join);
            node.terminate();
            awaitLog("closed etcd server");
        } finally {
            released.complete(Done.getInstance());
        }
    }

    @Test
    @Tag("slow")
    void quorumIsLost_nodeIsNotReadyAndTheGuideRecoversFromItsMember() throws Exception {
        ActorSystem[] original = {start(1, ""), start(2, ""), start(3, "")};
        formCluster(original);
        awaitReady(original);
        assertEquals(1L, count(original[0]));
        stop(original[1], original[2]);
        assertFalse(join(new MemberHealthCheck(original[0]).get()));
        stop(original[0]);

        Files.move(dir.resolve("n2"), dir.resolve("lost2"));
        Files.move(dir.resolve("n3"), dir.resolve("lost3"));
        var survivor = start(1, "actd.embedded.flags.force-new-cluster = true");
        awaitReady(survivor);
        stop(survivor);

        ActorSystem[] recovered = {start(2, ""), start(3, ""), start(1, "")};
        formCluster(recovered);
        awaitReady(recovered);
        assertEquals(2L, count(recovered[0]));
    }

    @Test
    @Tag("slow")
    void temporaryStores_areSeparateAndDeleted() throws Exception {
        var temporary = "include required(classpath(\"actd-embedded-temporary.conf\"))";
        ActorSystem[] both = {start(1, temporary), start(1, temporary)};
        for (var node : both) assertEquals(1L, count(node));
        assertEquals(2L, count(both[0]));

        assertEquals(2, dataDirs.stream().filter(Files::exists).count());
        stop(both);
        assertTrue(dataDirs.stream().noneMatch(Files::exists));
    }

    @Test
    @Tag("slow")
    void storeIsOff_shardsAndPersistenceWorkWithoutIt() throws Exception {
        var node = start(
                1,
                CLIENT + "actd.tls.trusted-ca = absent.crt\ninclude required(classpath(\"actd-embedded-off.conf\"))");
        formCluster(node);
        join(EmbeddedStore.available(node));
        assertTrue(join(new MemberHealthCheck(node).get()));
        assertEquals(1L, join(Patterns.ask(shardRegion(node), "a", TIMEOUT)));
    }

    @Test
    @Tag("slow")
    void includeIsMissing_startFailsWithTheLineToAdd() {
        var config = ConfigFactory.load(ConfigFactory.parseString("actd.embedded.name = n1"));
        var failure = assertThrows(ConfigException.class, () -> ActorSystem.create("shop", config));
        assertTrue(failure.getMessage().contains("include required(classpath("), failure.getMessage());
    }

    @Test
    @Tag("slow")
    void extensionsAreAssigned_startFails() {
        var failure = assertThrows(ConfigException.class, () -> start(1, "pekko.extensions = []"));
        assertTrue(failure.getMessage().contains("+= instead of ="), failure.getMessage());
    }

    @Test
    @Tag("slow")
    void dataDirectoryIsMissing_processExitsWithAnError() throws Exception {
        var file = Files.writeString(dir.resolve("application.conf"), """
                include "actd-embedded"
                actd.embedded.data-dir = unmounted
                pekko { cluster.roles = [actd], logger-startup-timeout = 1m }
                pekko.remote.artery { canonical { hostname = "127.0.0.1", port = %d }, bind.bind-timeout = 1m }
                """.formatted(ports[0]));
        var output = dir.resolve("output");
        var process = new ProcessBuilder(
                        System.getProperty("java.home") + "/bin/java",
                        "-XX:TieredStopAtLevel=1",
                        "-Dconfig.file=" + file,
                        "-cp",
                        System.getProperty("java.class.path"),
                        Application.class.getName())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            await("the exit", () -> !process.isAlive());
            var printed = Files.readString(output);
            assertTrue(printed.contains("mount or create it"), printed);
            assertEquals(1, process.exitValue());
        } finally {
            process.destroyForcibly();
        }
    }

    static final class Application {
        private Application() {}

        public static void main(String[] args) {
            ActorSystem.create("shop");
        }
    }

    private ActorSystem start(int number, String more) throws IOException {
        Files.createDirectories(dir.resolve("n" + number));
        var config = """
                include "actd-embedded"
                actd.embedded {
                  name = n%1$d, initial-members = [n1, n2, n3]
                  data-dir = "%2$s/n%1$d", peer-secret-file = "%2$s/secret"
                  client-port-offset = %4$d, peer-port-offset = %5$d
                }
                actd.session-timeout = 30s
                pekko {
                  remote.artery { canonical { hostname = "127.0.0.%1$d", port = %3$d }, bind.bind-timeout = 1m }
                  cluster { roles = [actd], jmx.enabled = off, gossip-interval = 200ms, leader-actions-interval = 200ms }
                  cluster.split-brain-resolver.stable-after = 1m # a busy machine must not down a node
                  coordinated-shutdown { exit-jvm = off, phases { service-stop.timeout = 2m, actd-await-other-nodes.timeout = 2m } }
                }
                """.formatted(number, dir, ports[0], ports[1] - ports[0], ports[2] - ports[0]);
        nodes.add(ActorSystem.create("shop", ConfigFactory.load(ConfigFactory.parseString(config + more))));
        return nodes.getLast();
    }

    private static void formCluster(ActorSystem... systems) {
        for (var system : systems) {
            Cluster.get(system).join(Cluster.get(systems[0]).selfAddress());
            await("the join", () -> !Cluster.get(system).state().members().isEmpty());
        }
    }

    private static void stop(ActorSystem... systems) {
        for (var system : systems) system.terminate();
        for (var system : systems) join(system.getWhenTerminated());
    }

    private Props counter() {
        return Props.create(Counter.class, () -> new Counter(entityStarts));
    }

    private ActorRef shardRegion(ActorSystem node) {
        var extractor = new ShardRegion.HashCodeMessageExtractor(1) {
            @Override
            public String entityId(Object message) {
                return "counter";
            }
        };
        // Otherwise the shard would wait for replicas on the nodes that do not start sharding.
        var settings = ClusterShardingSettings.create(node).withRole("client");
        return ClusterSharding.get(node).start("counter", counter(), settings, extractor);
    }

    private Object count(ActorSystem node) {
        return join(Patterns.ask(node.actorOf(counter()), "a", TIMEOUT));
    }

    private static long stoppingNodes(ActorSystem node) {
        return ActdStore.get(node)
                .store()
                .getAll(Keys.prefix("pekko/stopping/"))
                .count();
    }

    private static void awaitReady(ActorSystem... systems) {
        for (var system : systems) await("readiness", () -> join(new MemberHealthCheck(system).get()));
    }

    private void awaitLog(String text) {
        await(text, () -> log.stream().anyMatch(line -> line.contains(text)));
    }

    private static void await(String what, BooleanSupplier condition) {
        Polling.await(what, TIMEOUT, Duration.ofMillis(50), () -> Optional.of(true)
                .filter(unused -> condition.getAsBoolean()));
    }

    private static <T> T join(CompletionStage<T> stage) {
        return stage.toCompletableFuture().join();
    }
}
