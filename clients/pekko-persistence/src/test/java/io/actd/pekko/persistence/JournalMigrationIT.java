package io.actd.pekko.persistence;

import static io.actd.pekko.persistence.DurableStateMigration.ACTD;
import static io.actd.pekko.persistence.DurableStateMigration.JDBC;
import static io.actd.pekko.persistence.EntityMigration.join;
import static org.apache.pekko.actor.typed.javadsl.Adapter.spawnAnonymous;
import static org.apache.pekko.actor.typed.javadsl.Adapter.toClassic;
import static org.apache.pekko.actor.typed.javadsl.Adapter.toTyped;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.client.Store;
import io.actd.junit5.ActdCluster;
import io.actd.junit5.ActdTest;
import io.actd.pekko.ActdStore;
import io.actd.pekko.persistence.JournalMigration.Plugins;
import io.actd.pekko.persistence.JournalMigration.Progress;
import io.actd.testkit.Polling;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.pattern.Patterns;
import org.apache.pekko.persistence.jdbc.testkit.javadsl.SchemaUtils;
import org.apache.pekko.persistence.journal.EventAdapter;
import org.apache.pekko.persistence.journal.EventSeq;
import org.apache.pekko.persistence.journal.Tagged;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.UpdatedDurableState;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;
import org.apache.pekko.persistence.state.javadsl.GetObjectResult;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.projection.jdbc.javadsl.JdbcHandler;
import org.apache.pekko.projection.jdbc.javadsl.JdbcProjection;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.postgresql.ds.PGSimpleDataSource;

/** Migrates between actd and pekko-persistence-jdbc on PostgreSQL. */
@ActdTest
@Tag("slow")
class JournalMigrationIT {
    private static Postgres postgres;

    /** Its entities use the JDBC plugins. */
    private ActorSystem jdbc;

    private ActorSystem actd;

    /**
     * Stores the events that begin with "adapted" in another form, with a manifest and a tag. Drops the event
     * "dropped".
     */
    public static final class Adapter implements EventAdapter {
        @Override
        public String manifest(Object event) {
            return event.toString().startsWith("adapted") ? "v2" : "";
        }

        @Override
        public Object toJournal(Object event) {
            return manifest(event).isEmpty() ? event : new Tagged("!" + event, Set.of("sale"));
        }

        @Override
        public EventSeq fromJournal(Object event, String manifest) {
            if (event.equals("dropped")) return EventSeq.empty();
            return EventSeq.single(manifest.equals("v2") ? event.toString().substring(1) : event);
        }
    }

    @BeforeAll
    static void startPostgres(@TempDir Path dir) throws IOException {
        postgres = new Postgres(dir);
    }

    @AfterAll
    static void stopPostgres() {
        if (postgres != null) postgres.close();
    }

    @BeforeEach
    void open(ActdCluster cluster) {
        var common = """
                actd.prefix = "%s/"
                adapters { event-adapters.a = "%s", event-adapter-bindings { "java.lang.String" = a } }
                actd.journal = ${adapters}
                """.formatted(UUID.randomUUID(), Adapter.class.getName());
        actd = JournalIT.start(cluster, common);
        jdbc = JournalIT.start(cluster, common + """
                pekko.persistence { journal.plugin = jdbc-journal, snapshot-store.plugin = jdbc-snapshot-store }
                slick.profile = "slick.jdbc.PostgresProfile$"
                slick.db { url = "%s", driver = org.postgresql.Driver, numThreads = 2, maxConnections = 2, minConnections = 1 }
                jdbc-journal = ${adapters} { slick = ${slick} }
                other-query { class = io.actd.pekko.persistence.ActdReadJournalProvider, write-plugin = actd.journal }
                other-state { class = io.actd.pekko.persistence.ActdStateStoreProvider, prefix = ${actd.prefix}other/ }
                jdbc-snapshot-store.slick = ${slick}
                jdbc-durable-state-store { slick = ${slick}, refreshInterval = 20ms, durable-state-sequence-retrieval { query-delay = 20ms, ask-timeout = 1m } }
                pekko.projection.jdbc { dialect = postgres-dialect, blocking-jdbc-dispatcher.thread-pool-executor.fixed-pool-size = 4 }
                jdbc-read-journal { slick = ${slick}, max-buffer-size = 50, refresh-interval = 20ms, journal-sequence-retrieval { query-delay = 20ms, ask-timeout = 1m } }
                """.formatted(postgres.url()));
        emptyDatabase();
    }

    /** The rows keep their ascending numbers, on which a running read journal relies. */
    private void emptyDatabase() {
        join(SchemaUtils.createIfNotExists(jdbc));
        join(SchemaUtils.applyScript("TRUNCATE event_journal, event_tag, snapshot, durable_state", jdbc));
    }

    @AfterEach
    void close() {
        for (var system : List.of(actd, jdbc)) {
            system.terminate();
            join(system.getWhenTerminated());
        }
    }

    private JournalMigration.Report migrate(Plugins from, Plugins to, String... moreIds) {
        return new JournalMigration(jdbc, from, to).run(Set.of("sale"), Set.of(moreIds), progress -> {});
    }

    private static List<String> recovered(ActorSystem system, String id) throws Exception {
        return Ledger.ask(Ledger.of(system, id), Ledger.Ask.EVENTS);
    }

    private <T> List<T> sales(Plugins plugins, Function<EventEnvelope, T> property) {
        return join(new MigrationEndpoint(jdbc, plugins)
                .eventsByTag("sale")
                .map(property::apply)
                .runWith(Sink.seq(), jdbc));
    }

    @Test
    void inAndOutAgain_entitiesContinue() throws Exception {
        var cart = Ledger.of(jdbc, "cart");
        for (var event : List.of("a", "b")) {
            Ledger.write(cart, event);
            Ledger.ask(cart, new Ledger.Save(event));
        }
        Ledger.ask(cart, new Ledger.Delete(1));
        cart.tell(new Ledger.Write(List.of(new Object())), ActorRef.noSender()); // leaves a gap
        Ledger.ask(cart, new Ledger.Write(List.of(new Tagged("c", Set.of("sale")), "adapted")));
        var emptied = Ledger.of(jdbc, "emptied");
        Ledger.write(emptied, "a", "b");
        Ledger.ask(emptied, new Ledger.Delete(2));

        var report = migrate(Plugins.JDBC, Plugins.ACTD, "emptied");
        assertEquals(new Progress(2, 2, 3, 2), report.progress());
        assertEquals(
                sales(Plugins.ACTD, EventEnvelope::offset).get(1),
                report.lastOffsets().get("sale"));
        assertEquals(sales(Plugins.JDBC, EventEnvelope::timestamp), sales(Plugins.ACTD, EventEnvelope::timestamp));
        assertEquals(
                new MigrationEndpoint(jdbc, Plugins.JDBC).snapshot("cart", 1),
                new MigrationEndpoint(jdbc, Plugins.ACTD).snapshot("cart", 1));
        assertEquals(
                new Progress(2, 2, 0, 0),
                migrate(Plugins.JDBC, Plugins.ACTD, "emptied").progress());
        assertEquals(List.of("snapshot b", "c", "adapted"), recovered(actd, "cart"));
        assertEquals(List.of(), recovered(actd, "emptied"));
        assertEquals(6, Ledger.write(Ledger.of(actd, "cart"), "d"));

        emptyDatabase();
        assertEquals(
                new Progress(2, 2, 4, 2), migrate(Plugins.ACTD, Plugins.JDBC).progress());
        assertEquals(List.of(4L, 5L), sales(Plugins.JDBC, EventEnvelope::sequenceNr));
        assertEquals(List.of("snapshot b", "c", "adapted", "d"), recovered(jdbc, "cart"));
        assertEquals(3, Ledger.write(Ledger.of(jdbc, "emptied"), "c"));
        assertEquals(List.of("c"), recovered(jdbc, "emptied"));
    }

    @SuppressWarnings("unchecked")
    private DurableStateUpdateStore<Object> states(String pluginId) {
        return DurableStateStoreRegistry.get(jdbc).getDurableStateStoreFor(DurableStateUpdateStore.class, pluginId);
    }

    private DurableStateMigration.Report migrateStates(String from, String to, Map<String, String> tagsById) {
        return new DurableStateMigration(jdbc, from, to).run(tagsById, progress -> {});
    }

    private static Map<String, String> tagsOfTheGuide() throws IOException, SQLException {
        var sql = lineOfGuide("migrate-a-pekko-journal.md", "FROM durable_state");
        try (var connection = DriverManager.getConnection(postgres.url());
                var rows = connection.createStatement().executeQuery(sql)) {
            var tags = new HashMap<String, String>();
            while (rows.next()) tags.put(rows.getString(1), rows.getString(2));
            return tags;
        }
    }

    @Test
    void durableStatesInAndOutAgain_keepRevisionsAndTags() throws Exception {
        for (int revision = 1; revision <= 3; revision++) {
            join(states(JDBC).upsertObject("cart|a", revision, "a" + revision, "sale"));
        }
        join(states(JDBC).upsertObject("cart|b", 1, "b", ""));
        join(states(JDBC).upsertObject("cart|c", 1, "c", "sale"));
        var tags = tagsOfTheGuide();
        var interrupted = new DurableStateMigration(jdbc, JDBC, ACTD);
        interrupted.run(Map.of("cart|a", "sale"), progress -> {});
        var report = migrateStates(JDBC, ACTD, tags);
        assertEquals(new DurableStateMigration.Progress(3, 3, 2), report.progress());

        var store = (StateStore) states(ACTD);
        assertEquals(new GetObjectResult<>(Optional.of("a3"), 3), join(store.getObject("cart|a")));
        assertThrows(CompletionException.class, () -> join(store.upsertObject("cart|a", 2, "stale", "sale")));
        join(store.upsertObject("cart|a", 4, "a4", "sale"));
        for (var changes : List.of(
                store.currentChanges("sale", report.lastOffsets().get("sale")),
                store.currentChangesBySlices("cart", 0, 1023, Offset.noOffset()).drop(2))) {
            var all = join(changes.runWith(Sink.seq(), jdbc));
            assertEquals(
                    List.of(4L),
                    all.stream()
                            .map(change -> ((UpdatedDurableState<?>) change).revision())
                            .toList());
        }
        join(store.deleteObject("cart|c", 2));
        assertStatesFail("cannot migrate cart|a: the target has revision 4, but the source 3", JDBC, ACTD, tags);
        assertStatesFail("cannot migrate cart|a: source and target differ in the state", ACTD, JDBC, Map.of());

        emptyDatabase();
        join(states(JDBC).upsertObject("cart|a", 1, "a4", "sale")); // as after an interruption
        assertEquals(
                new DurableStateMigration.Progress(3, 3, 2),
                migrateStates(ACTD, JDBC, Map.of()).progress());
        assertEquals(Map.of("cart|a", "sale", "cart|b", ""), tagsOfTheGuide());
        assertEquals(
                new GetObjectResult<>(Optional.of("a4"), 4), join(states(JDBC).getObject("cart|a")));

        migrateStates(ACTD, "other-state", Map.of());
        assertEquals(
                new GetObjectResult<>(Optional.empty(), 2),
                join(states("other-state").getObject("cart|c")));
    }

    @Test
    void durableStatesThatCannotBeCopied_failTheMigration() {
        assertThrows(IllegalArgumentException.class, () -> migrateStates(ACTD, ACTD, Map.of()));
        assertThrows(IllegalArgumentException.class, () -> migrateStates(JDBC, ACTD, Map.of()));
        assertStatesFail("cannot migrate p: the source has no such state", JDBC, ACTD, Map.of("p", ""));
        join(states(JDBC).upsertObject("p", 1, "p", "sale"));
        migrateStates(JDBC, ACTD, Map.of("p", ""));
        assertStatesFail("differ in the tag", JDBC, ACTD, Map.of("p", "sale"));
        join(SchemaUtils.applyScript("UPDATE durable_state SET state_serial_id = 987654", jdbc));
        assertStatesFail("cannot deserialize", JDBC, "other-state", Map.of("p", "sale"));
    }

    private void assertStatesFail(String text, String from, String to, Map<String, String> tagsById) {
        var failure = assertThrows(IllegalStateException.class, () -> migrateStates(from, to, tagsById));
        assertTrue(failure.getMessage().contains(text), failure.getMessage());
    }

    @Test
    void interruptedWithinAnEntity_resumes(Store store) throws Exception {
        var events = IntStream.range(0, 700).mapToObj(i -> "e" + i).toList();
        Ledger.ask(Ledger.of(jdbc, "long"), new Ledger.Write(events));
        var prefix = ActdStore.get(actd).prefix();
        store.setQuota(prefix, 150, 0);
        assertFails("quota exceeded");
        int copied = recovered(actd, "long").size();
        assertTrue(copied > 0);
        store.setQuota(prefix, 10_000, 0);
        var reported = new ArrayList<Progress>();
        new JournalMigration(jdbc, Plugins.JDBC, Plugins.ACTD).run(Set.of(), Set.of(), reported::add);
        assertEquals(List.of(new Progress(1, 1, 700 - copied, 0)), reported);
        assertEquals(events, recovered(actd, "long"));
    }

    @Test
    void readJournalOfAnotherDatabase_failsInsteadOfCopyingNothing() throws Exception {
        Ledger.write(Ledger.of(jdbc, "p"), "a");
        var mismatched = new Plugins("jdbc-journal", "other-query", "jdbc-snapshot-store");
        var failure = assertThrows(IllegalStateException.class, () -> migrate(mismatched, Plugins.ACTD, "p"));
        assertTrue(failure.getMessage().contains("returns no events"), failure.getMessage());
        migrate(Plugins.JDBC, Plugins.ACTD);
        assertEquals(List.of("a"), recovered(actd, "p"));
    }

    @Test
    void targetDiffers_failsAndKeepsIt() throws Exception {
        var ledger = Ledger.of(jdbc, "p");
        Ledger.ask(ledger, new Ledger.Write(List.of(new Tagged("a", Set.of("sale")))));
        var other = Ledger.of(actd, "p");
        Ledger.write(other, "a");
        assertFails("differ in the tag sale");
        Ledger.ask(ledger, new Ledger.Save("a"));
        Ledger.ask(other, new Ledger.Save("other"));
        assertFails("differ at snapshot 1");
        Ledger.write(ledger, "b", "c");
        Ledger.write(other, "other");
        assertFails("cannot migrate p: source and target differ at event 2");
        assertEquals(List.of("snapshot other", "other"), recovered(actd, "p"));
    }

    private void assertFails(String text) {
        var failure = assertThrows(IllegalStateException.class, () -> migrate(Plugins.JDBC, Plugins.ACTD));
        assertTrue(failure.getMessage().contains(text), failure.getMessage());
    }

    @Test
    void oldSnapshotStoreWithEmptyJournal_failsTheRecoveryAndNamesTheMigration() throws Exception {
        var ledger = Ledger.of(jdbc, "p");
        Ledger.write(ledger, "a");
        Ledger.ask(ledger, new Ledger.Save("a"));
        var mixed = new Plugins("actd.journal", "actd.query", "jdbc-snapshot-store");
        var entity = new MigrationEndpoint(jdbc, mixed);
        var failure = assertThrows(CompletionException.class, () -> entity.snapshot("p", 1));
        assertTrue(failure.getMessage().contains("JournalMigration"), failure.getMessage());
        assertEquals(new Progress(1, 1, 1, 0), migrate(Plugins.JDBC, mixed).progress());
        assertEquals("a", entity.snapshot("p", 1).snapshot());
    }

    /** The adapter shortens the first page of the query by tag, and drops more than two whole pages later. */
    @Test
    void adapterDropsEvents_allOthersKeepTheirTag() throws Exception {
        var events = IntStream.range(0, 300)
                .mapToObj(i -> i == 9 || (i >= 100 && i < 220) ? "dropped" : "e" + i)
                .toList();
        Ledger.ask(
                Ledger.of(jdbc, "p"),
                new Ledger.Write(events.stream()
                        .map(event -> new Tagged(event, Set.of("sale")))
                        .toList()));
        var migration = new JournalMigration(jdbc, Plugins.JDBC, Plugins.ACTD);

        var failure = assertThrows(
                IllegalStateException.class, () -> migration.run(Map.of("sale", 301L), Set.of(), progress -> {}));
        assertTrue(failure.getMessage().contains("should have 301 events"), failure.getMessage());
        assertEquals(List.of(), recovered(actd, "p"));

        migration.run(query(lineOfGuide("migrate-a-pekko-journal.md", "SELECT tag")), Set.of(), progress -> {});
        assertEquals(
                events.stream().filter(event -> !event.equals("dropped")).toList(),
                sales(Plugins.ACTD, EventEnvelope::event));
    }

    private static String lineOfGuide(String guide, String text) throws IOException {
        return Files.readAllLines(Path.of("../../docs/how-to", guide)).stream()
                .filter(line -> line.contains(text))
                .findAny()
                .orElseThrow();
    }

    private static Map<String, Long> query(String sql) {
        try (var connection = DriverManager.getConnection(postgres.url());
                var rows = connection.createStatement().executeQuery(sql)) {
            var result = new HashMap<String, Long>();
            while (rows.next()) result.put(rows.getString(1), rows.getLong(2));
            return result;
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    @Test
    void backIntoTheOriginalAfterRetention_asksForAnEmptyTargetBeforeCopying() throws Exception {
        Ledger.write(Ledger.of(jdbc, "old"), "a", "b");
        migrate(Plugins.JDBC, Plugins.ACTD);
        Ledger.ask(Ledger.of(actd, "old"), new Ledger.Delete(1));
        Ledger.write(Ledger.of(actd, "new"), "c");

        var failure = assertThrows(IllegalStateException.class, () -> migrate(Plugins.ACTD, Plugins.JDBC));
        assertTrue(failure.getMessage().contains("the target must be empty"), failure.getMessage());
        assertEquals(List.of(), recovered(jdbc, "new"));

        emptyDatabase();
        migrate(Plugins.ACTD, Plugins.JDBC);
        assertEquals(List.of("b"), recovered(jdbc, "old"));
    }

    @Test
    void sqlProjectionOfTheGuide_countsEachEventOnceAcrossAMigrationAndARestart() throws Exception {
        var database = emptyReadModel();

        sellAndProject("tea", jdbc, Plugins.JDBC, database);
        var report = migrate(Plugins.JDBC, Plugins.ACTD);
        SqlProjection.setOffset(database, report, "sale");
        sellAndProject("milk", actd, Plugins.ACTD, database);
        sellAndProject("sugar", actd, Plugins.ACTD, database);
        assertEquals(Map.of("tea", 1L, "milk", 1L, "sugar", 1L), query("SELECT * FROM sold"));

        assertThrows(IllegalStateException.class, () -> SqlProjection.setOffset(emptyReadModel(), report, "sale"));

        var code = Files.readString(Path.of("src/test/java/io/actd/pekko/persistence/SqlProjection.java"));
        var guide = Files.readString(Path.of("../../docs/how-to/pekko-projection-to-sql.md"));
        var blocks =
                Pattern.compile("(?s)```java(.*?)```").matcher(guide).results().toList();
        assertEquals(2, blocks.size());
        for (var block : blocks) {
            assertTrue(code.replaceAll("\\s", "").contains(block.group(1).replaceAll("\\s", "")), block.group(1));
        }
    }

    @Test
    void sqlProjectionBySlices_continuesAfterARestartWithTheColumnsOfTheGuide() throws Exception {
        var database = emptyReadModel();
        join(SchemaUtils.applyScript(lineOfGuide("pekko-projection-to-sql.md", "ALTER TABLE"), jdbc));
        var source = EventSourcedProvider.<String>eventsBySlices(toTyped(jdbc), "actd.query", "till", 0, 1023);
        var till = Ledger.of(actd, "till|" + "long".repeat(60));
        for (var item : List.of("tea", "milk")) {
            Ledger.write(till, item);
            runUntilSold(
                    item,
                    ProjectionBehavior.create(JdbcProjection.exactlyOnce(
                            ProjectionId.of("sales", "0-1023"),
                            source,
                            () -> SqlProjection.Session.open(database),
                            CountSalesBySlices::new,
                            toTyped(jdbc))));
        }
        assertEquals(Map.of("tea", 1L, "milk", 1L), query("SELECT * FROM sold"));
    }

    private static final class CountSalesBySlices
            extends JdbcHandler<org.apache.pekko.persistence.query.typed.EventEnvelope<String>, SqlProjection.Session> {
        @Override
        public void process(
                SqlProjection.Session session, org.apache.pekko.persistence.query.typed.EventEnvelope<String> envelope)
                throws SQLException {
            // A repeated event violates the primary key.
            try (var statement = session.connection().prepareStatement("INSERT INTO sold VALUES (?, 1)")) {
                statement.setString(1, envelope.event());
                statement.executeUpdate();
            }
        }
    }

    /** Its connections do not commit by themselves, as is usual in a pool for projections. */
    private DataSource emptyReadModel() {
        var database = new PGSimpleDataSource() {
            @Override
            public Connection getConnection() throws SQLException {
                var connection = super.getConnection();
                connection.setAutoCommit(false);
                return connection;
            }
        };
        database.setUrl(postgres.url());
        join(SchemaUtils.applyScript("DROP TABLE IF EXISTS sold, pekko_projection_offset_store", jdbc));
        join(JdbcProjection.createTablesIfNotExists(() -> SqlProjection.Session.open(database), toTyped(jdbc)));
        join(SchemaUtils.applyScript("CREATE TABLE sold (item text PRIMARY KEY, total bigint)", jdbc));
        return database;
    }

    private void sellAndProject(String item, ActorSystem writer, Plugins plugins, DataSource database)
            throws Exception {
        Ledger.ask(Ledger.of(writer, "till"), new Ledger.Write(List.of(new Tagged(item, Set.of("sale")))));
        runUntilSold(item, SqlProjection.worker(toTyped(jdbc), database, plugins.readJournal(), "sale"));
    }

    private void runUntilSold(String item, Behavior<ProjectionBehavior.Command> projection) {
        var worker = spawnAnonymous(jdbc, projection);
        Polling.await(
                item,
                Duration.ofMinutes(1),
                Duration.ofMillis(100),
                () -> Optional.ofNullable(query("SELECT * FROM sold").get(item)));
        join(Patterns.gracefulStop(toClassic(worker), Duration.ofMinutes(1), ProjectionBehavior.stopMessage()));
    }
}
