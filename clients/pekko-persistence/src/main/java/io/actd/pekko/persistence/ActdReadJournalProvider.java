package io.actd.pekko.persistence;

import com.typesafe.config.Config;
import io.actd.pekko.ActdStore;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.query.ReadJournalProvider;

/** The plugin {@code actd.query}, for Pekko Persistence Query. */
public final class ActdReadJournalProvider implements ReadJournalProvider {
    /** Pekko 1.1 lacks this interface. */
    private static final String LAST_SEQUENCE_NUMBER_QUERY =
            "org.apache.pekko.persistence.query.javadsl.CurrentLastSequenceNumberByPersistenceIdQuery";

    private final ActdReadJournal journal;
    private final ScalaReadJournal scalaJournal;

    /** Called by Pekko. */
    public ActdReadJournalProvider(ExtendedActorSystem system, Config config, String pluginId) {
        var shared = ActdStore.forPlugin(system, pluginId, config.atPath(pluginId));
        shared.shutDownOnRestore();
        var adapters = Persistence.get(system).adaptersFor(config.getString("write-plugin"), config);
        if (system.dynamicAccess().classIsOnClasspath(LAST_SEQUENCE_NUMBER_QUERY)) {
            this.journal = LastSequenceNumberJournals.forJava(system, shared, adapters);
            this.scalaJournal = LastSequenceNumberJournals.forScala(journal);
        } else {
            this.journal = new ActdReadJournal(system, shared, adapters);
            this.scalaJournal = new ScalaReadJournal(journal);
        }
    }

    @Override
    public ScalaReadJournal scaladslReadJournal() {
        return scalaJournal;
    }

    @Override
    public ActdReadJournal javadslReadJournal() {
        return journal;
    }
}
