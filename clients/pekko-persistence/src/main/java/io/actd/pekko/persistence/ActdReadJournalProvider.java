package io.actd.pekko.persistence;

import com.typesafe.config.Config;
import io.actd.pekko.ActdStore;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.persistence.query.ReadJournalProvider;

/** The plugin {@code actd.query}, for Pekko Persistence Query. */
public final class ActdReadJournalProvider implements ReadJournalProvider {
    private final ActdReadJournal journal;

    /** Called by Pekko. */
    public ActdReadJournalProvider(ExtendedActorSystem system, Config config) {
        ActdStore.get(system).shutDownOnRestore();
        this.journal = new ActdReadJournal(system, config.getString("write-plugin"));
    }

    @Override
    public ScalaReadJournal scaladslReadJournal() {
        return new ScalaReadJournal(journal);
    }

    @Override
    public ActdReadJournal javadslReadJournal() {
        return journal;
    }
}
