package io.actd.pekko.embedded;

import static java.util.Objects.requireNonNullElse;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.typesafe.config.ConfigFactory;
import io.actd.client.Keys;
import io.actd.client.OutcomeUnknownException;
import io.actd.client.Settings;
import io.actd.client.Store;
import io.actd.client.StoreUnavailableException;
import io.actd.pekko.ActdStore;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.sharding.ClusterSharding;
import org.apache.pekko.cluster.sharding.ClusterShardingSettings;
import org.apache.pekko.cluster.sharding.ShardRegion;
import org.apache.pekko.pattern.Patterns;
import org.apache.pekko.persistence.AbstractPersistentActor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;
import org.slf4j.event.KeyValuePair;

/**
 * Runs the nodes of an application in one JVM. Node 1 has the address 127.0.0.1, node 2 has 127.0.0.2, and so on.
 *
 * <p>The client of a node gives each request five seconds, which a busy machine can exceed. So the tests repeat what
 * they ask of a node, and use {@link #connect} for requests of their own.
 */
abstract class EmbeddedStoreTestBase {
    static final Duration TIMEOUT = Duration.ofSeconds(Integer.getInteger("actd.timeout", 180));
    private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(15);
    static final String SINGLE = "actd.embedded { allow-fewer-initial-members = on, initial-members = [n1] }\n";
    static final String CLIENT = "pekko.cluster.roles = [client]\n";

    /** The ports of Artery, of the clients and of the peers. */
    final int[] ports = Ports.free(3);

    private final List<ActorSystem> nodes = new ArrayList<>();
    final Queue<String> log = new ConcurrentLinkedQueue<>();
    final Set<Path> dataDirs = ConcurrentHashMap.newKeySet();
    private final Logger logger = (Logger) LoggerFactory.getLogger("io.actd");
    final AtomicInteger entityStarts = new AtomicInteger();

    @TempDir
    Path dir;

    /**
     * Persists each string unless it repeats the last one, and replies with its sequence number. A number only asks for
     * the last sequence number.
     */
    private static final class Counter extends AbstractPersistentActor {
        private String last = "";

        Counter(AtomicInteger starts) {
            starts.incrementAndGet();
        }

        @Override
        public String persistenceId() {
            return "counter";
        }

        @Override
        public Receive createReceiveRecover() {
            return receiveBuilder().match(String.class, event -> last = event).build();
        }

        @Override
        public Receive createReceive() {
            return receiveBuilder()
                    .match(String.class, this::onEvent)
                    .match(Integer.class, read -> reply())
                    .build();
        }

        private void onEvent(String event) {
            if (event.equals(last)) reply();
            else persist(event, done -> reply());
            last = event;
        }

        private void reply() {
            getSender().tell(lastSequenceNr(), getSelf());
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

    ActorSystem start(int number, String more) throws IOException {
        Files.createDirectories(dir.resolve("n" + number));
        var config = """
                include "actd-embedded"
                actd.embedded {
                  name = n%1$d, initial-members = [n1, n2, n3]
                  data-dir = "%2$s/n%1$d", peer-secret-file = "%2$s/secret"
                  client-port-offset = %4$d, peer-port-offset = %5$d
                }
                actd { session-timeout = 1m, lease.lease-operation-timeout = 30s }
                pekko {
                  actor.creation-timeout = 2m
                  persistence.journal-plugin-fallback { circuit-breaker.call-timeout = 1m, recovery-event-timeout = 2m }
                  remote.artery { canonical { hostname = "127.0.0.%1$d", port = %3$d }, bind.bind-timeout = 1m }
                  cluster { roles = [actd], jmx.enabled = off, gossip-interval = 200ms, leader-actions-interval = 200ms }
                  cluster.periodic-tasks-initial-delay = 200ms
                  cluster.split-brain-resolver.stable-after = 10m # a busy machine must not down a node
                  coordinated-shutdown { exit-jvm = off, phases { service-stop.timeout = 2m, actd-await-other-nodes.timeout = 2m } }
                }
                """.formatted(number, dir, ports[0], ports[1] - ports[0], ports[2] - ports[0]);
        nodes.add(ActorSystem.create("shop", ConfigFactory.load(ConfigFactory.parseString(config + more))));
        return nodes.getLast();
    }

    static void formCluster(ActorSystem... systems) {
        for (var system : systems) {
            Cluster.get(system).join(Cluster.get(systems[0]).selfAddress());
            await("the join", () -> !Cluster.get(system).state().members().isEmpty());
        }
    }

    static void stop(ActorSystem... systems) {
        for (var system : systems) system.terminate();
        for (var system : systems) join(system.getWhenTerminated());
    }

    private Props counter() {
        return Props.create(Counter.class, () -> new Counter(entityStarts));
    }

    ActorRef shardRegion(ActorSystem node) {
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

    /** Persists one event on this node, and returns its sequence number. */
    Object count(ActorSystem node) {
        var event = UUID.randomUUID().toString();
        return askUntilReply(() -> node.actorOf(counter()), event);
    }

    /** A persistent actor stops without a reply if a request of its journal has timed out. */
    static Object askUntilReply(Supplier<ActorRef> recipient, Object message) {
        return Polling.await(
                "the reply to " + message,
                TIMEOUT,
                () -> join(Patterns.ask(recipient.get(), message, ATTEMPT_TIMEOUT)
                        .handle((reply, timeout) -> Optional.ofNullable(reply))));
    }

    /** The settings for a client of one node's member. */
    Settings clientSettings(int number) {
        return Settings.of("127.0.0." + number + ":" + ports[1]).withTimeout(TIMEOUT);
    }

    Store connect(int number) {
        return Store.connect(clientSettings(number));
    }

    static long stoppingNodes(ActorSystem node) {
        return ActdStore.get(node)
                .store()
                .getAll(Keys.prefix("pekko/stopping/"))
                .count();
    }

    static void awaitReady(ActorSystem... systems) {
        for (var system : systems) await("readiness", () -> join(new MemberHealthCheck(system).get()));
    }

    void awaitLog(String text) {
        await(text, () -> log.stream().anyMatch(line -> line.contains(text)));
    }

    /** A request of the condition that times out counts as false. */
    static void await(String what, BooleanSupplier condition) {
        Polling.await(what, TIMEOUT, Duration.ofMillis(50), () -> {
            try {
                return Optional.of(true).filter(unused -> condition.getAsBoolean());
            } catch (StoreUnavailableException | OutcomeUnknownException timeout) {
                return Optional.empty();
            }
        });
    }

    static <T> T join(CompletionStage<T> stage) {
        return stage.toCompletableFuture().join();
    }
}
