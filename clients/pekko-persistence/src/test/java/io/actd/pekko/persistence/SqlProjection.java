package io.actd.pekko.persistence;

import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.japi.function.Function;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.EventEnvelope;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.projection.jdbc.JdbcSession;
import org.apache.pekko.projection.jdbc.javadsl.JdbcHandler;
import org.apache.pekko.projection.jdbc.javadsl.JdbcProjection;

/** The code of {@code docs/how-to/pekko-projection-to-sql.md}. The journal benchmark uses its session too. */
public final class SqlProjection {
    private SqlProjection() {}

    public record Session(Connection connection) implements JdbcSession {
        public static Session open(DataSource database) {
            try {
                var connection = database.getConnection();
                connection.setAutoCommit(false);
                return new Session(connection);
            } catch (SQLException e) {
                throw new IllegalStateException(e);
            }
        }

        @Override
        public <T> T withConnection(Function<Connection, T> work) throws Exception {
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

    static final class CountSales extends JdbcHandler<EventEnvelope<String>, Session> {
        @Override
        public void process(Session session, EventEnvelope<String> envelope) throws SQLException {
            var sql = "INSERT INTO sold VALUES (?, 1) ON CONFLICT (item) DO UPDATE SET total = sold.total + 1";
            try (var statement = session.connection().prepareStatement(sql)) {
                statement.setString(1, envelope.event());
                statement.executeUpdate();
            }
        }
    }

    static Behavior<ProjectionBehavior.Command> worker(
            ActorSystem<?> system, DataSource database, String readJournal, String tag) {
        return ProjectionBehavior.create(JdbcProjection.exactlyOnce(
                ProjectionId.of("sales", tag),
                EventSourcedProvider.<String>eventsByTag(system, readJournal, tag),
                () -> Session.open(database),
                CountSales::new,
                system));
    }

    static void setOffset(DataSource database, JournalMigration.Report report, String tag) throws SQLException {
        var offset = (Sequence) report.lastOffsets().getOrDefault(tag, Offset.sequence(0));
        var sql = "UPDATE pekko_projection_offset_store SET current_offset = ?, manifest = 'SEQ'"
                + " WHERE projection_name = 'sales' AND projection_key = ?";
        try (var connection = database.getConnection();
                var statement = connection.prepareStatement(sql)) {
            connection.setAutoCommit(true);
            statement.setString(1, Long.toString(offset.value()));
            statement.setString(2, tag);
            if (statement.executeUpdate() == 0 && offset.value() > 0) {
                throw new IllegalStateException("the projection has no offset for " + tag);
            }
        }
    }
}
