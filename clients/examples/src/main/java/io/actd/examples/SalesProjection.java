package io.actd.examples;

import com.typesafe.config.ConfigFactory;
import io.actd.pekko.persistence.ActdReadJournal;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.japi.function.Function;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.EventEnvelope;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.projection.jdbc.JdbcSession;
import org.apache.pekko.projection.jdbc.javadsl.JdbcHandler;
import org.apache.pekko.projection.jdbc.javadsl.JdbcProjection;
import org.h2.jdbcx.JdbcConnectionPool;

/**
 * An event-sourced actor records sales in the store, and Pekko Projection copies them to an SQL table. The offset is
 * committed with each row, so if you kill the program and start it again, every sale still counts once. Settings:
 * {@code sales-projection.conf}.
 */
public final class SalesProjection {
    private static final String TAG = "sales";

    private SalesProjection() {}

    /** The arguments are the store's client URLs, an H2 URL such as {@code jdbc:h2:./sales}, and the items to sell. */
    public static void main(String[] args) throws SQLException {
        var database = JdbcConnectionPool.create(args[1], "", "");
        try (var connection = database.getConnection();
                var statement = connection.createStatement()) {
            statement.execute("CREATE TABLE IF NOT EXISTS sales (item VARCHAR)");
        }
        Supplier<Transaction> transactions = () -> Transaction.begin(database);

        var endpoints = ConfigFactory.parseMap(Map.of("actd.endpoints", List.of(args[0].split(","))));
        var system =
                ActorSystem.create(new Till(), "shop", endpoints.withFallback(ConfigFactory.load("sales-projection")));
        system.tell(List.of(args).subList(2, args.length));

        JdbcProjection.createTablesIfNotExists(transactions, system)
                .toCompletableFuture()
                .join();
        var projection = JdbcProjection.exactlyOnce(
                ProjectionId.of("sales-table", TAG),
                EventSourcedProvider.<String>eventsByTag(system, ActdReadJournal.IDENTIFIER, TAG),
                transactions,
                SalesHandler::new,
                system);
        system.systemActorOf(ProjectionBehavior.create(projection), "projection", Props.empty());
    }

    /** A command is a basket of items, an event is one sold item, and the state is their number. */
    private static final class Till extends EventSourcedBehavior<List<String>, String, Integer> {
        Till() {
            super(PersistenceId.of("till", "1"));
        }

        @Override
        public Integer emptyState() {
            return 0;
        }

        @Override
        public CommandHandler<List<String>, String, Integer> commandHandler() {
            return (sold, basket) -> Effect().persist(basket);
        }

        @Override
        public EventHandler<Integer, String> eventHandler() {
            return (sold, item) -> sold + 1;
        }

        @Override
        public Set<String> tagsFor(String item) {
            return Set.of(TAG);
        }
    }

    private static final class SalesHandler extends JdbcHandler<EventEnvelope<String>, Transaction> {
        @Override
        public void process(Transaction transaction, EventEnvelope<String> sale) throws SQLException {
            try (var insert = transaction.connection().prepareStatement("INSERT INTO sales VALUES (?)");
                    var count =
                            transaction.connection().prepareStatement("SELECT COUNT(*) FROM sales WHERE item = ?")) {
                insert.setString(1, sale.event());
                insert.execute();
                count.setString(1, sale.event());
                try (var rows = count.executeQuery()) {
                    rows.next();
                    System.out.println(sale.event() + ": " + rows.getLong(1) + " sold");
                }
            }
        }
    }

    private record Transaction(Connection connection) implements JdbcSession {
        static Transaction begin(DataSource database) {
            try {
                var connection = database.getConnection();
                connection.setAutoCommit(false);
                return new Transaction(connection);
            } catch (SQLException e) {
                throw new IllegalStateException(e);
            }
        }

        @Override
        public <R> R withConnection(Function<Connection, R> work) throws Exception {
            return work.apply(connection);
        }

        @Override
        public void commit() throws SQLException {
            connection.commit();
        }

        @Override
        public void rollback() throws SQLException {
            connection.rollback();
        }

        @Override
        public void close() throws SQLException {
            connection.close();
        }
    }
}
