package io.actd.pekko.persistence;

import static io.actd.pekko.persistence.EntityMigration.join;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import io.actd.client.Bytes;
import io.actd.client.Keys;
import io.actd.client.Store;
import io.actd.junit5.ActdCluster;
import io.actd.junit5.ActdTest;
import io.actd.pekko.ActdStore;
import io.actd.pekko.persistence.JournalMigration.Plugins;
import io.actd.testkit.Etcd;
import io.actd.testkit.ExternalMember;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import io.actd.testkit.TestSize;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.journal.Tagged;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.persistence.typed.ReplicaId;
import org.apache.pekko.persistence.typed.ReplicationId;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.ReplicatedEventSourcedBehavior;
import org.apache.pekko.persistence.typed.javadsl.ReplicatedEventSourcing;
import org.apache.pekko.persistence.typed.javadsl.ReplicationContext;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests plugins with their own endpoints. The second store is a process, of etcd or at full size of actd. */
@ActdTest
@Tag("slow")
class SecondStoreIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(Integer.getInteger("actd.timeout", 180));
    private static final String EU_IS_DEFAULT =
            "pekko.persistence { journal.plugin = eu-journal, snapshot-store.plugin = eu-snapshot, state.plugin = eu-state }\n";
    private static final Plugins EU = new Plugins("eu-journal", "eu-query", "eu-snapshot");

    private static final String SECOND = "http://127.0.0.1:" + Ports.free();

    private static String first;
    private static ExternalMember secondMember;

    private final String prefix = UUID.randomUUID() + "/";
    private final List<ActorSystem> systems = new ArrayList<>();
    private final Map<String, Integer> sums = new ConcurrentHashMap<>();

    @BeforeAll
    static void startSecondStore(ActdCluster cluster, @TempDir Path dir) {
        first = cluster.endpoints();
        var command = new ArrayList<>(List.of(TestSize.of(Etcd.binary("etcd"), "../../bin/actd")));
        command.addAll(MemberFlags.arguments(
                MemberFlags.of("m", dir.resolve("data"), SECOND, "http://127.0.0.1:" + Ports.free())));
        secondMember = new ExternalMember(command, Map.of(), dir.resolve("member.log")).awaitReady();
    }

    @AfterAll
    static void stopSecondStore() {
        if (secondMember != null) secondMember.close();
    }

    /** A replica whose state is the sum of all events. It also keeps that sum in a map of the test. */
    private static final class Counter extends ReplicatedEventSourcedBehavior<Integer, Integer, Integer> {
        private final Map<String, Integer> sums;

        Counter(ReplicationContext context, Map<String, Integer> sums) {
            super(context);
            this.sums = sums;
        }

        @Override
        public String journalPluginId() {
            return getReplicationContext().replicaId().id() + "-journal";
        }

        @Override
        public Integer emptyState() {
            return 0;
        }

        @Override
        public CommandHandler<Integer, Integer, Integer> commandHandler() {
            return (sum, amount) -> Effect().persist(amount);
        }

        @Override
        public EventHandler<Integer, Integer> eventHandler() {
            return (sum, amount) -> {
                sums.put(getReplicationContext().replicaId().id(), sum + amount);
                return sum + amount;
            };
        }
    }

    @AfterEach
    void close() {
        systems.forEach(SecondStoreIT::stop);
    }

    @Test
    void pluginsWithOwnEndpoints_useOnlyThatStore() throws Exception {
        var system = start(EU_IS_DEFAULT);
        writeEventSnapshotAndState(system);

        assertEquals(Set.of(), directories(first, prefix));
        assertEquals(Set.of("journal", "journal-id", "snapshot", "state"), directories(SECOND, prefix + "eu/"));
        assertEquals(List.of("snapshot a"), Ledger.ask(Ledger.of(system, "p"), Ledger.Ask.EVENTS));
        assertEquals(List.of("a"), events(system, "eu-query", ConfigFactory.empty()));
        assertEquals(List.of(), events(system, "actd.query", ConfigFactory.empty()));
    }

    @Test
    void equalConnectionSettings_shareAClientUntilTermination() {
        var system = start("other-journal = ${eu-journal} { prefix = other/ }");
        var eu = ActdStore.forPlugin(system, "eu-journal");
        var other = ActdStore.forPlugin(system, "other-journal");

        assertSame(ActdStore.get(system), ActdStore.forPlugin(system, "actd.journal"));
        assertSame(eu, ActdStore.forPlugin(system, "eu-snapshot"));
        assertSame(eu.store(), other.store());
        assertEquals("other/", other.prefix());
        assertNotSame(eu.store(), ActdStore.get(system).store());
        stop(system);
        assertTrue(eu.store().isClosed());
    }

    @Test
    void journalConfiguredAtRunTime_isFollowedByItsReadJournal() throws Exception {
        var system = start(EU_IS_DEFAULT);
        Ledger.write(Ledger.of(system, "p"), "a");
        var config = atRunTime(system, """
                late-journal = ${eu-journal}
                late-query = ${actd.query} { write-plugin = late-journal, late-journal = ${late-journal} }
                incomplete-query = ${actd.query} { write-plugin = late-journal }
                direct-query = ${actd.query} ${eu-store}
                """);

        assertEquals(List.of("a"), events(system, "late-query", config));
        assertEquals(List.of("a"), events(system, "direct-query", config));
        var failure = assertThrows(IllegalArgumentException.class, () -> events(system, "incomplete-query", config));
        assertMentions("add: incomplete-query.late-journal = ${late-journal}", failure.getCause());
    }

    @Test
    void defaultJournalOverriddenAtRunTime_writesThereAndOthersRefuseTheFirstStore() throws Exception {
        var system = start("");
        // A persistent actor passes its journalPluginConfig to this method.
        Persistence.get(system).journalFor("actd.journal", atRunTime(system, "actd.journal = ${eu-store}"));
        Ledger.write(Ledger.of(system, "p"), "a");

        assertEquals(List.of("a"), events(system, "eu-query", ConfigFactory.empty()));
        assertEquals(Set.of(), directories(first, prefix));
        var failure =
                assertThrows(IllegalArgumentException.class, () -> events(system, "actd.query", ConfigFactory.empty()));
        assertMentions("already in use", failure.getCause());
        assertMentions("already in use", assertThrows(ConfigException.class, () -> new EventSourcedCleanup(system)));
    }

    @Test
    void cleanupOfTheSecondStore_keepsTheSameIdInTheFirst() throws Exception {
        var inFirst = start("");
        var inSecond = start(EU_IS_DEFAULT);
        writeEventSnapshotAndState(inFirst);
        var before = directories(first, prefix);

        writeEventSnapshotAndState(inSecond);
        join(new EventSourcedCleanup(inSecond).deleteAll("p"));
        assertEquals(Set.of(), directories(SECOND, prefix + "eu/"));

        writeEventSnapshotAndState(inSecond);
        join(new DurableStateCleanup(inFirst, "eu-state").deleteState("p"));
        assertEquals(Set.of("journal", "journal-id", "snapshot"), directories(SECOND, prefix + "eu/"));
        join(new EventSourcedCleanup(inFirst, "eu-journal", "eu-snapshot").deleteAll("p"));
        assertEquals(Set.of(), directories(SECOND, prefix + "eu/"));
        assertEquals(before, directories(first, prefix));
        assertThrows(ConfigException.class, () -> new EventSourcedCleanup(inFirst, "jdbc-journal", ""));
    }

    @Test
    void cleanupWithPluginsInDifferentStores_deletesInBoth() throws Exception {
        var system = start("pekko.persistence.journal.plugin = eu-journal");
        writeEventSnapshotAndState(system);
        assertEquals(Set.of("snapshot", "state"), directories(first, prefix));

        join(new EventSourcedCleanup(system).deleteAll("p"));
        assertEquals(Set.of(), directories(first, prefix));
        assertEquals(Set.of(), directories(SECOND, prefix + "eu/"));
    }

    @Test
    void migrationToTheSecondStore_copiesEventsAndSnapshots() throws Exception {
        var system = start("");
        writeEventSnapshotAndState(system);

        var report = new JournalMigration(system, Plugins.ACTD, EU).run(Set.of(), Set.of(), progress -> {});
        assertEquals(new JournalMigration.Progress(1, 1, 1, 1), report.progress());
        assertEquals(Set.of("journal", "journal-id", "snapshot"), directories(SECOND, prefix + "eu/"));
    }

    @Test
    void migrationWithAForgottenSetting_isRejected() {
        var system = start("same-journal = ${actd.journal}, same-query = ${actd.query}");
        Map.of(
                        new Plugins("same-journal", "same-query", "eu-snapshot"), "the same endpoints",
                        new Plugins("eu-journal", "same-query", "eu-snapshot"), "same-query.write-plugin = eu-journal")
                .forEach((target, text) -> assertMentions(
                        text,
                        assertThrows(
                                IllegalArgumentException.class,
                                () -> new JournalMigration(system, Plugins.ACTD, target))));
    }

    @Test
    void projectionOfTheSecondStore_keepsOffsetAndResultsInTheFirst() throws Exception {
        var system = start(EU_IS_DEFAULT);
        var store = ActdStore.get(system).store();
        var projection = ActdProjection.exactlyOnce(
                ProjectionId.of("sales", "all"),
                EventSourcedProvider.<String>eventsByTag(Adapter.toTyped(system), "eu-query", "sale"),
                (transaction, envelope) -> transaction.put(prefix + "sold/" + envelope.event(), Bytes.of(1)));
        Adapter.spawnAnonymous(system, projection);
        Ledger.ask(Ledger.of(system, "p"), new Ledger.Write(List.of(new Tagged("a", Set.of("sale")))));

        await("the result", () -> store.get(prefix + "sold/a").isPresent());
        assertTrue(store.get(prefix + "projection/sales/all").isPresent());
    }

    @Test
    void replicasWithAStoreInEachRegion_convergeAfterAnOutage() throws Exception {
        var eu = replica(region(), "eu");
        var america = region();
        replica(america, "us").tell(1);
        eu.tell(10);
        await("both events in both regions", () -> sums.equals(Map.of("eu", 11, "us", 11)));
        await(
                "their persistence",
                () -> events(america, "us-query", "counter|c|us").size() == 2);

        stop(america);
        secondMember.kill9();
        eu.tell(100);
        var observer = region();
        await(
                "a write during the outage",
                () -> events(observer, "eu-query", "counter|c|eu").size() == 3);
        secondMember.relaunch();
        secondMember.awaitReady();
        replica(region(), "us").tell(1000);

        await("all events in both regions", () -> sums.equals(Map.of("eu", 1111, "us", 1111)));
        assertEquals(List.of(), events(observer, "eu-query", "counter|c|us"));
        assertEquals(List.of(), events(observer, "us-query", "counter|c|eu"));
    }

    /** An application with the configuration of the guide. */
    private ActorSystem region() throws IOException {
        var guide = Files.readString(Path.of("../../docs/how-to/replicate-pekko-entities.md"));
        var plugins = guide.split("```hocon", -1)[1].split("```", -1)[0];
        return create(plugins + """
                EU_ENDPOINTS = "%s", US_ENDPOINTS = "%s"
                """.formatted(first, SECOND));
    }

    private ActorRef<Integer> replica(ActorSystem system, String region) {
        var queries = Map.of(new ReplicaId("eu"), "eu-query", new ReplicaId("us"), "us-query");
        var id = new ReplicationId("counter", "c", new ReplicaId(region));
        return Adapter.spawnAnonymous(
                system,
                ReplicatedEventSourcing.perReplicaJournalConfig(id, queries, context -> new Counter(context, sums)));
    }

    private ActorSystem start(String more) {
        return create("""
                eu-store { endpoints = "%s", prefix = "%seu/" }
                eu-journal = ${actd.journal} ${eu-store}
                eu-snapshot = ${actd.snapshot} ${eu-store}
                eu-state = ${actd.state} ${eu-store}
                eu-query = ${actd.query} { write-plugin = eu-journal }
                """.formatted(SECOND, prefix) + more);
    }

    private ActorSystem create(String more) {
        var config = """
                actd { endpoints = "%s", prefix = "%s" }
                pekko { loglevel = OFF, stdout-loglevel = OFF }
                pekko.persistence {
                  journal.plugin = actd.journal, snapshot-store.plugin = actd.snapshot, state.plugin = actd.state
                  journal-plugin-fallback.circuit-breaker.call-timeout = 1m
                }
                """.formatted(first, prefix);
        var system = ActorSystem.create("shop", ConfigFactory.load(ConfigFactory.parseString(config + more)));
        systems.add(system);
        return system;
    }

    private static Config atRunTime(ActorSystem system, String settings) {
        return ConfigFactory.parseString(settings)
                .withFallback(system.settings().config())
                .resolve();
    }

    private static void writeEventSnapshotAndState(ActorSystem system) throws Exception {
        var ledger = Ledger.of(system, "p");
        Ledger.write(ledger, "a");
        assertEquals("done", Ledger.ask(ledger, new Ledger.Save("a")));
        Ledger.stop(system, ledger);
        var states = DurableStateStoreRegistry.get(system).getDurableStateStoreFor(StateStore.class, "");
        join(states.upsertObject("p", 1, "a", ""));
    }

    private static List<Object> events(ActorSystem system, String pluginId, Config config) {
        return events(
                system, PersistenceQuery.get(system).getReadJournalFor(ActdReadJournal.class, pluginId, config), "p");
    }

    private static List<Object> events(ActorSystem system, String pluginId, String id) {
        return events(system, PersistenceQuery.get(system).getReadJournalFor(ActdReadJournal.class, pluginId), id);
    }

    private static List<Object> events(ActorSystem system, ActdReadJournal journal, String id) {
        return join(journal.currentEventsByPersistenceId(id, 0, Long.MAX_VALUE)
                .map(EventEnvelope::event)
                .runWith(Sink.<Object>seq(), system));
    }

    /** The first path segments of the keys under a prefix. */
    private static Set<String> directories(String endpoints, String prefix) {
        try (var store = Store.connect(endpoints)) {
            return Set.copyOf(store.getAll(Keys.prefix(prefix)).keyValues().stream()
                    .map(stored ->
                            stored.key().toString().substring(prefix.length()).split("/", -1)[0])
                    .toList());
        }
    }

    private static void assertMentions(String text, Throwable failure) {
        assertTrue(failure.getMessage().contains(text), failure.getMessage());
    }

    private static void await(String what, BooleanSupplier condition) {
        Polling.await(what, TIMEOUT, Duration.ofMillis(50), () -> Optional.of(true)
                .filter(unused -> condition.getAsBoolean()));
    }

    private static void stop(ActorSystem system) {
        system.terminate();
        join(system.getWhenTerminated());
    }
}
